import { Pencil } from "lucide-react";
import { type ReactNode, useMemo } from "react";
import type { StoredMessage } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { searchLink } from "../../api/search";
import { visible } from "../../format/text";
import { PropertyFacts } from "../../parts/message/PropertyFacts";
import { Payload } from "../../parts/payload/Payload";
import { DownloadPayload } from "../../parts/payload/StoredPayload";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Fact, Facts } from "../../ui/Facts";
import { Toolbar } from "../../ui/Page";
import { Time } from "../../ui/Time";
import { messageOfStored } from "./retained";

export function RetainedDetails({ stored, onRemoved }: { stored: StoredMessage; onRemoved?: () => void }): ReactNode {
  const { id, slug } = useTenant();
  const { topic, payload, properties } = useMemo(() => messageOfStored(stored, Date.now()), [stored]);
  const target = { params: { tenant: slug }, search: { topic } };
  const download = (
    <DownloadPayload topic={topic} readPart={(api, offset) => api.getRetainedMessage(id, topic, { offset })} />
  );
  return (
    <>
      <Payload key={topic} bytes={payload} size={stored.size} contentType={stored.content_type} action={download} />
      <Facts>
        <Fact name="Stored">
          <Time at={stored.stored_at} />
        </Fact>
        <Fact name="Expires">
          <Time at={stored.expires_at} />
        </Fact>
        <Fact name="QoS">{stored.qos}</Fact>
        <PropertyFacts properties={properties} />
        {stored.properties_omitted && <Fact name="Properties">Too large to display.</Fact>}
      </Facts>
      <Toolbar>
        <ButtonLink icon={Pencil} needs="messages:write" link={searchLink({ edit: topic })}>
          Edit
        </ButtonLink>
        <ButtonLink link={{ to: "/tenants/$tenant/receivers", ...target }}>Subscribers</ButtonLink>
        <ButtonLink link={{ to: "/tenants/$tenant/workbench", ...target }}>Open in web client</ButtonLink>
        <span className="ml-auto">
          <ConfirmButton
            label="Remove"
            title="Remove this retained message?"
            name={visible(topic)}
            needs="messages:write"
            send={(api) => api.deleteRetainedMessage(id, topic)}
            done="Retained message removed."
            onDone={onRemoved}
          >
            <p>This cannot be undone. Current subscribers receive an empty message.</p>
          </ConfirmButton>
        </span>
      </Toolbar>
    </>
  );
}
