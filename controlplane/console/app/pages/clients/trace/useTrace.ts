import { useState } from "react";
import { useTenant } from "../../../api/context";
import { paused, useIsPaused } from "../../../api/pause";
import { type StreamState, useStream } from "../../../api/stream";
import { EMPTY_LOG, type TraceLog, withRecords } from "./log";

export type TraceSubject = { clientId: string } | { filter: string };

export type TraceState = StreamState | { kind: "stopped"; at: number };

export interface RunningTrace {
  state: TraceState;
  log: TraceLog;
  /** Records have come that a pause holds back. */
  hasWaiting: boolean;
  stop: () => void;
  restart: () => void;
}

/** Traces while the component is shown. Another subject needs a new component. */
export function useTrace(subject: TraceSubject): RunningTrace {
  const tenant = useTenant();
  const [run, setRun] = useState(0);
  const [stoppedAt, setStoppedAt] = useState<number>();
  const [log, setLog] = useState(EMPTY_LOG);
  const stream = useStream(
    stoppedAt === undefined ? String(run) : undefined,
    (api, signal) => api.streamTrace(tenant.id, { ...subject, signal }),
    (records) => setLog((former) => withRecords(former, records)),
  );

  // A trace cannot be resumed. So a pause only holds what is shown, and the recording goes on.
  const [shown, setShown] = useState(log);
  if (!useIsPaused() && shown !== log) setShown(log);

  return {
    state: stoppedAt === undefined ? stream : { kind: "stopped", at: stoppedAt },
    log: shown,
    hasWaiting: shown.count < log.count,
    stop: () => setStoppedAt(Date.now()),
    restart: () => {
      setRun(run + 1);
      setStoppedAt(undefined);
      setLog(EMPTY_LOG);
      paused.set(false);
    },
  };
}
