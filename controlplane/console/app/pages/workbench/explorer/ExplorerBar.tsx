import { CircleStop, Play } from "lucide-react";
import { type ReactNode, type SubmitEvent, useId, useState } from "react";
import type { Endpoint } from "tessera-sdk";
import { useIsPaused } from "../../../api/pause";
import { useStore } from "../../../api/store";
import { formatTimeOfDay } from "../../../format/time";
import { useClientActivity } from "../../../parts/drops/reads";
import { filterFault, isShared } from "../../../parts/mqtt/topics";
import { Status } from "../../../ui/Badge";
import { Button } from "../../../ui/Button";
import { CONTROL, FieldNotes } from "../../../ui/Field";
import { Notice } from "../../../ui/Notice";
import { Card } from "../../../ui/Page";
import { Trouble } from "../ConnectionBar";
import type { ConnectionState } from "../connection";
import type { Subscription } from "../subscriptions";
import type { Explorer } from "./explorer";

const SHARED_FAULT = "A shared subscription would take messages away from your clients. Enter a plain topic filter.";

interface Props {
  explorer: Explorer;
  endpoints: readonly Endpoint[];
}

export function ExplorerBar({ explorer, endpoints }: Props): ReactNode {
  const state = useStore(explorer.connection.state);
  const resumedAt = useStore(explorer.resumedAt);
  const answer = useStore(explorer.subscriptions.list)[0]?.answer;
  const isClosed = state.kind === "closed";
  return (
    <>
      <Card className="flex flex-wrap items-center gap-x-4 gap-y-3 py-2.5!">
        <div role="status" aria-label="Connection" className="flex min-w-0 grow basis-64 flex-col gap-0.5">
          <StateLabel state={state} answer={answer} />
          <p className="text-muted text-xs">
            {state.kind === "open"
              ? "Uses one connection until you stop it. Received messages count toward usage."
              : "Not receiving messages. Values may be out of date."}
            {resumedAt !== undefined &&
              ` Reconnected at ${formatTimeOfDay(resumedAt)}; earlier messages may be missing.`}
          </p>
        </div>
        <div className="flex min-w-0 basis-96 items-start gap-2 max-md:grow">
          <FilterForm initial={explorer.filter} onApply={(filter) => explorer.changeFilter(endpoints, filter)} />
          <Button
            variant={isClosed ? "primary" : "secondary"}
            icon={isClosed ? Play : CircleStop}
            onClick={() => (isClosed ? explorer.start(endpoints) : explorer.stop())}
          >
            {isClosed ? "Start" : "Stop"}
          </Button>
        </div>
      </Card>
      <Trouble state={state} />
      {answer && "refusal" in answer && (
        <Notice tone="bad" title="Subscription refused">
          {answer.refusal}
        </Notice>
      )}
      {state.kind === "open" && <BrokerDrops clientId={state.identity.clientId} />}
    </>
  );
}

function StateLabel({ state, answer }: { state: ConnectionState; answer: Subscription["answer"] }): ReactNode {
  const isPaused = useIsPaused();
  if (state.kind === "closed") {
    return state.error === undefined ? (
      <Status tone="neutral">Stopped</Status>
    ) : (
      <Status tone="bad">Disconnected</Status>
    );
  }
  if (state.kind === "opening" || !answer) {
    return <Status tone="warn">{state.occasion === "start" ? "Connecting" : "Reconnecting"}</Status>;
  }
  if ("refusal" in answer) return <Status tone="bad">Not subscribed</Status>;
  return isPaused ? <Status tone="info">Display paused, still receiving</Status> : <Status tone="good">Live</Status>;
}

function FilterForm({ initial, onApply }: { initial: string; onApply: (filter: string) => void }): ReactNode {
  const notes = useId();
  const [filter, setFilter] = useState(initial);
  const [fault, setFault] = useState<string>();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const found = isShared(filter) ? SHARED_FAULT : filterFault(filter);
    setFault(found);
    if (!found) onApply(filter);
  };
  return (
    <form className="flex min-w-0 grow flex-col gap-1.5" onSubmit={submit}>
      <div className="flex gap-2">
        <label className="flex min-w-0 grow items-center gap-2">
          <span className="shrink-0 text-muted text-xs">Topic filter</span>
          <input
            aria-describedby={notes}
            aria-invalid={fault !== undefined}
            spellCheck={false}
            autoCapitalize="off"
            className={`${CONTROL} mono h-8`}
            value={filter}
            onChange={(event) => setFilter(event.target.value)}
          />
        </label>
        <Button type="submit">Apply</Button>
      </div>
      <FieldNotes id={notes} error={fault} />
    </form>
  );
}

/** MQTT does not tell a client what was dropped for it. */
function BrokerDrops({ clientId }: { clientId: string }): ReactNode {
  const drops = useClientActivity(clientId).data?.drops;
  const drop = drops?.find(({ kind }) => kind === "delivery");
  if (!drop) return null;
  return (
    <Notice tone="warn" title="Some messages did not reach the explorer">
      The broker last dropped one at {formatTimeOfDay(drop.last_at)}, so counts are too low and values may be out of
      date. Use a narrower topic filter.
    </Notice>
  );
}
