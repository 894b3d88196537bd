import type { ReactNode } from "react";
import type { WebhookAttempt } from "tessera-sdk";
import { formatNumber } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { JsonBlock } from "../../parts/payload/JsonBlock";
import { Status } from "../../ui/Badge";
import { CodeBlock } from "../../ui/CodeBlock";
import { Fact, Facts, None } from "../../ui/Facts";
import { Dialog } from "../../ui/Modal";
import { Section } from "../../ui/Page";
import { Time } from "../../ui/Time";

export function DeliveryResult({ attempt: { accepted, status } }: { attempt: WebhookAttempt }): ReactNode {
  return (
    <Status tone={accepted ? "good" : "bad"}>
      {status == null ? "No response" : `${status} ${accepted ? "Delivered" : "Failed"}`}
    </Status>
  );
}

export function DeliveryDuration({ attempt: { duration_ms } }: { attempt: WebhookAttempt }): ReactNode {
  return duration_ms === undefined ? <None>–</None> : `${formatNumber(duration_ms)} ms`;
}

/** One request to a webhook, and its response. */
export function DeliveryDialog({
  title,
  attempt,
  onClose,
}: {
  title: string;
  attempt: WebhookAttempt;
  onClose: () => void;
}): ReactNode {
  const { time, status, error, request, response } = attempt;
  return (
    <Dialog title={title} onClose={onClose}>
      <Facts>
        <Fact name="Status">
          <DeliveryResult attempt={attempt} />
        </Fact>
        {error && error !== `status ${status}` && <Fact name="Error">{visible(sentence(error))}</Fact>}
        <Fact name="Sent">
          <Time at={time} />
        </Fact>
        <Fact name="Duration">
          <DeliveryDuration attempt={attempt} />
        </Fact>
      </Facts>
      {request && status != null && (
        <Section title="Response">
          {response ? (
            <Body {...response} what="response body" />
          ) : (
            <p className="text-muted">
              Requires the Developer role. Responses from private networks or over 256 KiB are not stored.
            </p>
          )}
        </Section>
      )}
      <Section title="Request">
        {request ? (
          <>
            <CodeBlock
              text={Object.entries(request.headers)
                .map(([name, value]) => `${name}: ${value}`)
                .join("\n")}
              what="request headers"
              wraps
            />
            <Body body={request.body} truncated={request.truncated} what="request body" />
          </>
        ) : (
          <p className="text-muted">This request is no longer stored, or you do not have permission to read events.</p>
        )}
      </Section>
    </Dialog>
  );
}

function Body({ body, truncated, what }: { body: string; truncated: boolean; what: string }): ReactNode {
  if (body === "") return <None>Empty body</None>;
  const value = exactJson(body);
  return (
    <>
      {value ? <JsonBlock value={value} what={what} /> : <CodeBlock text={body} what={what} wraps />}
      {truncated && <p className="text-muted">Truncated: only the beginning is stored.</p>}
    </>
  );
}

/** A body is indented only if that changes none of its values. JavaScript rounds large numbers. */
function exactJson(body: string): object | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null && JSON.stringify(value) === body.trim() ? value : undefined;
  } catch {
    return undefined;
  }
}
