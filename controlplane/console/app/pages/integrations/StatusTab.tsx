import type { ReactNode } from "react";
import type { Integration, IntegrationError, IntegrationStatus } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { searchLink } from "../../api/search";
import { formatBytes, formatCount, formatNumber } from "../../format/numbers";
import { sentence } from "../../format/text";
import { formatDuration, formatTimeOfDay } from "../../format/time";
import { isInward, locationOf } from "../../parts/integrations/kinds";
import { useBacklogOutlook } from "../../parts/integrations/useBacklogOutlook";
import { ButtonLink } from "../../ui/Button";
import { Fact, Facts, None } from "../../ui/Facts";
import { Failed, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { Stat, Stats } from "../../ui/Stat";
import { Time } from "../../ui/Time";
import { LIVE, withDeadline } from "./reads";
import { State } from "./State";

/** From this age of its oldest message, the tenant's health warns of an integration. */
const BEHIND_AFTER_MS = 60_000;

interface Props {
  integration: Integration;
  status: IntegrationStatus;
  /** When the status was read. */
  readAt: number;
}

export function StatusTab({ integration }: { integration: Integration }): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["getIntegrationStatus", id, integration.name],
    (api, signal) => api.getIntegrationStatus(id, integration.name, { signal: withDeadline(signal) }),
    LIVE,
  );
  // Unlike `Loaded`, this drops the former result: an old "Active" would hide an outage.
  if (read.isError) return <Failed error={read.error} onRetry={read.refetch} />;
  if (!read.data) return <Skeleton />;
  const props = { integration, status: read.data.data, readAt: read.dataUpdatedAt };
  return (
    <>
      <Problems {...props} />
      <Figures {...props} />
      <StatusFacts {...props} />
    </>
  );
}

function Problems({ status, readAt }: Props): ReactNode {
  const { state, last_error: error, notice, backlog_messages: backlog, dead_letters: letters = 0 } = status;
  const oldest = status.oldest_message_at;
  const isBehind = state === "active" && oldest !== undefined && readAt - Date.parse(oldest) > BEHIND_AFTER_MS;
  const outlook = useBacklogOutlook();
  return (
    <div className="flex flex-col gap-2 empty:hidden">
      {state === "failing" && error && (
        <Notice tone="bad" title="Delivery is failing, and is retried automatically">
          <Prose text={sentence(error.message)} />
        </Notice>
      )}
      {state === "paused" && (
        <Notice tone="warn" title="Delivery is paused">
          {outlook}
        </Notice>
      )}
      {isBehind && (
        <Notice tone="warn" title="Delivery is more than a minute behind">
          {outlook}
        </Notice>
      )}
      {state === "no_worker" && (
        <Notice tone="bad" title="Integrations are not running">
          Nothing is delivered until the operator of this service starts an integration worker.
        </Notice>
      )}
      {notice && (
        <Notice tone="warn">
          <Prose text={sentence(notice)} />
        </Notice>
      )}
      {backlog === undefined && <Notice tone="warn">The broker is not responding, so the backlog is unknown.</Notice>}
      {letters > 0 && (
        <Notice
          tone="warn"
          title={`${formatCount(letters, "message was", "messages were")} refused`}
          action={
            <ButtonLink isSmall needs="messages:read" link={searchLink({ tab: "dead-letters" })}>
              View dead letters
            </ButtonLink>
          }
        />
      )}
    </div>
  );
}

/** Formats a figure, or leaves it unknown. */
function known(figure: number | undefined, format: (figure: number) => string = formatNumber): string | undefined {
  return figure === undefined ? undefined : format(figure);
}

function Figures({ integration, status, readAt }: Props): ReactNode {
  const { backlog_messages: backlog, oldest_message_at: oldest } = status;
  const age = oldest && formatDuration(Math.max(0, readAt - Date.parse(oldest)) / 1000);
  return (
    <Stats>
      <Stat
        name="Messages per second"
        value={formatNumber(status.messages_per_second)}
        note={`${formatNumber(status.delivered)} delivered in total`}
      />
      {isInward(integration.target) ? (
        <Stat name="Backlog" value={undefined} note="Kept by the other broker" />
      ) : (
        <>
          <Stat name="Backlog" value={known(backlog)} note={known(status.backlog_bytes, formatBytes)} />
          <Stat name="Oldest message" value={age} note={backlog === 0 ? "Nothing is waiting" : undefined} />
        </>
      )}
      <Stat name="Dropped" value={known(status.dropped)} note="Since it was created" />
    </Stats>
  );
}

function Occurrence({ at, message }: IntegrationError): ReactNode {
  return (
    <>
      <Time at={at} />
      <p className="text-muted">
        <Prose text={sentence(message)} />
      </p>
    </>
  );
}

function StatusFacts({ integration: { filters, target }, status, readAt }: Props): ReactNode {
  const { state, last_error: error, possible_loss: loss, retained_copied: copied, looped } = status;
  return (
    <Facts>
      <Fact name="State">
        <State state={state} /> <None>{`as of ${formatTimeOfDay(readAt)}`}</None>
      </Fact>
      <Fact name="Last delivery">
        <Time at={status.last_delivered_at} />
      </Fact>
      <Fact name="Last error">{error && <Occurrence {...error} />}</Fact>
      {loss && (
        <Fact name="Possible loss">
          <Occurrence {...loss} />
        </Fact>
      )}
      {copied !== undefined && <Fact name="Retained copied">{formatCount(copied, "message")}</Fact>}
      {looped !== undefined && (
        <Fact name="Loops stopped">
          {formatCount(looped, "message")} <None>that had come from the destination</None>
        </Fact>
      )}
      <Fact name="Endpoint">
        <Mono text={locationOf(target)} wraps />
      </Fact>
      <Fact name="Topic filters">
        {filters.map((filter) => (
          <p key={filter}>
            <Mono text={filter} wraps />
          </p>
        ))}
      </Fact>
    </Facts>
  );
}
