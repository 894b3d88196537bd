import { Ban, Send, Trash2, Unplug } from "lucide-react";
import type { ReactNode } from "react";
import type { Client } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { searchLink, useSearchParam } from "../../api/search";
import { formatCount } from "../../format/numbers";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { useTenantLink } from "./links";
import { nameToType } from "./names";
import { SendDialog } from "./SendDialog";

export function ClientActions({
  clientId,
  client,
}: {
  clientId: string;
  client: Client | null | undefined;
}): ReactNode {
  const tenant = useTenant();
  const linkTo = useTenantLink();
  const [send, setSend] = useSearchParam("send");
  if (client === undefined) return null;
  return (
    <>
      {client && (
        <ButtonLink icon={Send} needs="messages:write" link={searchLink({ send: "" })}>
          Send message
        </ButtonLink>
      )}
      {client?.online && (
        <ConfirmButton
          label="Disconnect"
          title="Disconnect this client?"
          variant="secondary"
          icon={Unplug}
          needs="credentials:write"
          send={(api) => api.disconnectClientByQuery(tenant.id, clientId)}
          done="Client disconnected."
        >
          {client.session_expiry_seconds === 0 ? "Its subscriptions end with the connection." : "Its session is kept."}{" "}
          Most devices reconnect automatically. To block this one, ban it.
        </ConfirmButton>
      )}
      <ButtonLink icon={Ban} needs="credentials:write" link={linkTo("bans", { new: "", client_id: clientId })}>
        Ban
      </ButtonLink>
      {client && (
        <ConfirmButton
          label="Delete session"
          title="Delete this client's session?"
          icon={Trash2}
          needs="credentials:write"
          name={nameToType(clientId, "delete")}
          send={(api) => api.deleteClientByQuery(tenant.id, clientId)}
          done="Session deleted."
        >
          It loses {formatCount(client.subscriptions, "subscription")} and{" "}
          {formatCount(client.queued_messages, "queued message")}
          {client.online && ", and is disconnected"}. The device can reconnect with a new session.
        </ConfirmButton>
      )}
      {send !== undefined && <SendDialog clientId={clientId} onClose={() => setSend(undefined)} />}
    </>
  );
}
