import { CircleCheck, Download, Play, Radar, Square } from "lucide-react";
import type { ReactNode } from "react";
import { describeFailure } from "../../../api/failure";
import { useOpenRow } from "../../../api/openRow";
import { useIsPaused } from "../../../api/pause";
import { searchLink, useFilter } from "../../../api/search";
import { formatCount, formatNumber } from "../../../format/numbers";
import { formatTimeOfDay } from "../../../format/time";
import { Status } from "../../../ui/Badge";
import { Button } from "../../../ui/Button";
import { saveFile } from "../../../ui/DownloadButton";
import { Empty } from "../../../ui/Empty";
import { Notice } from "../../../ui/Notice";
import { Toolbar } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { Segments } from "../../../ui/Segments";
import { Table } from "../../../ui/Table";
import { isProblem, jsonLinesOf, type TraceLog } from "./log";
import { RecordPanel } from "./RecordPanel";
import { CLIENT_TRACE_COLUMNS, FILTER_TRACE_COLUMNS } from "./recordColumns";
import { type TraceState, type TraceSubject, useTrace } from "./useTrace";

const SHOWN = [
  { value: "", label: "All" },
  { value: "problems", label: "Problems" },
];

/** A trace, which runs while it is shown. */
export function Trace({ subject }: { subject: TraceSubject }): ReactNode {
  const { state, log, hasWaiting, stop, restart } = useTrace(subject);
  const [show, setShow] = useFilter("show");
  const { row: record, close } = useOpenRow("record", log.rows, ({ key }) => key);
  const isRunning = state.kind === "opening" || state.kind === "open";
  return (
    <div className="flex flex-col gap-3">
      <Toolbar>
        <p role="status" className="grow basis-72">
          <StateLine state={state} hasWaiting={hasWaiting} />
        </p>
        <Segments label="Records to show" choices={SHOWN} value={show} onChange={setShow} />
        <Button
          icon={Download}
          aria-label="Download trace"
          disabled={log.count === 0}
          onClick={() => saveFile("trace.jsonl", jsonLinesOf(log.rows))}
        />
        <Button icon={isRunning ? Square : Play} onClick={isRunning ? stop : restart}>
          {isRunning ? "Stop" : "Restart"}
        </Button>
      </Toolbar>
      {state.kind === "failed" && <TraceFailure error={state.error} />}
      <Table
        label="Trace"
        columns={"clientId" in subject ? CLIENT_TRACE_COLUMNS : FILTER_TRACE_COLUMNS}
        rows={show === "problems" ? log.rows.filter(isProblem) : log.rows}
        rowKey={({ key }) => key}
        rowLink={({ key }) => searchLink({ record: key })}
        empty={<NoRecords {...{ subject, log, isRunning }} />}
      />
      {log.count > log.rows.length && (
        <p className="text-muted text-xs">
          Only the last {formatNumber(log.rows.length)} of {formatCount(log.count, "record")} are kept.
        </p>
      )}
      {record && <RecordPanel record={record} onClose={close} />}
    </div>
  );
}

function StateLine({ state, hasWaiting }: { state: TraceState; hasWaiting: boolean }): ReactNode {
  const isPaused = useIsPaused();
  const line = (status: ReactNode, text: string): ReactNode => (
    <>
      {status} <span className="ml-1 text-muted">{text}</span>
    </>
  );
  switch (state.kind) {
    case "off":
    case "opening":
      return <Status tone="neutral">Starting</Status>;
    case "open":
      return line(
        <Status tone="good">Recording</Status>,
        isPaused ? `Paused${hasWaiting ? ", with new records waiting" : ""}.` : "Runs for up to 10 minutes.",
      );
    case "stopped":
      return line(<Status tone="neutral">Ended</Status>, `Stopped at ${formatTimeOfDay(state.at)}.`);
    case "ended":
      return line(<Status tone="neutral">Ended</Status>, `Time limit reached at ${formatTimeOfDay(state.at)}.`);
    case "failed":
      return line(<Status tone="bad">Ended</Status>, `Failed at ${formatTimeOfDay(state.at)}.`);
  }
}

function TraceFailure({ error }: { error: unknown }): ReactNode {
  const { title, detail, advice } = describeFailure(error);
  return (
    <Notice tone="bad" title={title}>
      <Prose text={detail} /> {advice}
    </Notice>
  );
}

function NoRecords({
  subject,
  log,
  isRunning,
}: {
  subject: TraceSubject;
  log: TraceLog;
  isRunning: boolean;
}): ReactNode {
  if (log.count > 0) {
    return (
      <Empty icon={CircleCheck} title="No problems">
        This trace has no denials, dropped messages or disconnects.
      </Empty>
    );
  }
  if (!isRunning) {
    return (
      <Empty icon={Radar} title="No packets recorded">
        A trace shows only what happens while it runs.
      </Empty>
    );
  }
  return (
    <Empty icon={Radar} title="Waiting for packets">
      {"clientId" in subject
        ? "Packets to and from this client appear here, including failed connection attempts."
        : "Matching messages appear here as they are published and delivered."}
    </Empty>
  );
}
