import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { useChangeSearch, useSearchParam } from "../../../api/search";
import { formatNumber } from "../../../format/numbers";
import { formatDateTime } from "../../../format/time";
import { RefusalMend } from "../../../parts/refusal/RefusalMend";
import { Copyable } from "../../../ui/Copy";
import { Empty } from "../../../ui/Empty";
import { Fact, Facts, None } from "../../../ui/Facts";
import { Panel } from "../../../ui/Modal";
import { Prose } from "../../../ui/Prose";
import { type CauseGroup, causeTitle, deviceKey } from "./groups";

/** The refusals of the device that the address names, if it names one. */
export function RefusalPanel({ groups }: { groups: readonly CauseGroup[] }): ReactNode {
  const [cause] = useSearchParam("cause");
  const [client_id] = useSearchParam("client_id");
  const [username] = useSearchParam("username");
  const changeSearch = useChangeSearch();
  if (!cause) return null;
  const key = deviceKey({ client_id, username });
  const attempt = groups.find((group) => group.cause === cause)?.devices.find((device) => deviceKey(device) === key);
  const close = (): void => changeSearch({ cause: undefined, client_id: undefined, username: undefined });
  return (
    <Panel title={attempt ? causeTitle(cause) : "Refused connection"} onClose={close}>
      {attempt ? (
        <Refusal attempt={attempt} />
      ) : (
        <Empty icon={SearchX} title="This attempt is no longer available">
          It is older than 24 hours, or was replaced by newer attempts.
        </Empty>
      )}
    </Panel>
  );
}

function Refusal({ attempt }: { attempt: ConnectAttempt }): ReactNode {
  const sent = {
    Username: attempt.username,
    "Client ID": attempt.client_id,
    "Last IP address": attempt.address,
  };
  return (
    <>
      <div className="flex flex-col items-start gap-3">
        <p>
          <Prose text={attempt.explanation} />
        </p>
        <RefusalMend attempt={attempt} />
      </div>
      <Facts>
        {Object.entries(sent).map(([name, text]) => (
          <Fact key={name} name={name}>
            {text ? <Copyable text={text} wraps /> : <None />}
          </Fact>
        ))}
        <Fact name="Attempts">{formatNumber(attempt.count)}</Fact>
        <Fact name="First attempt">{formatDateTime(attempt.first_at)}</Fact>
        <Fact name="Last attempt">{formatDateTime(attempt.last_at)}</Fact>
      </Facts>
    </>
  );
}
