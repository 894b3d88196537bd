import { Download, PencilLine, Reply } from "lucide-react";
import type { ReactNode } from "react";
import { formatDate, formatDuration } from "../../format/time";
import { EDITED_BYTES_MAX } from "../../parts/message/draft";
import type { Message } from "../../parts/message/message";
import { PropertyFacts } from "../../parts/message/PropertyFacts";
import { payloadFileName } from "../../parts/payload/fileName";
import { Payload } from "../../parts/payload/Payload";
import { Button } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { saveFile } from "../../ui/DownloadButton";
import { Fact, Facts } from "../../ui/Facts";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Toolbar } from "../../ui/Page";
import type { Entry } from "./log";
import { formatInstant } from "./MessageRow";

interface Props {
  entry: Entry;
  onCompose: (message: Partial<Message>) => void;
  onClose: () => void;
}

export function MessagePanel({ entry, onCompose, onClose }: Props): ReactNode {
  const { at, direction, message, failure } = entry;
  const { topic, payload, qos, retain, properties } = message;
  const { responseTopic, correlationData, contentType, expirySeconds } = properties;
  const isSent = direction === "sent";
  const download = (
    <Button isSmall icon={Download} onClick={() => saveFile(payloadFileName(topic), new Uint8Array(payload))}>
      Download
    </Button>
  );
  return (
    <Panel kind={isSent ? "Sent message" : "Received message"} title={topic} onClose={onClose}>
      {failure && <Notice tone="bad">{failure}</Notice>}
      <Payload bytes={payload} contentType={contentType} action={download} />
      <Facts>
        <Fact name="Topic">
          <Copyable text={topic} wraps />
        </Fact>
        <Fact name={isSent ? "Sent" : "Received"}>
          {formatDate(at)}, {formatInstant(at)}
        </Fact>
        <Fact name="QoS">{qos}</Fact>
        <Fact name="Retained">{retain ? "Yes" : "No"}</Fact>
        {expirySeconds !== undefined && <Fact name="Expiry">{formatDuration(expirySeconds)}</Fact>}
        <PropertyFacts properties={properties} />
      </Facts>
      <Toolbar>
        {payload.length <= EDITED_BYTES_MAX && (
          <Button icon={PencilLine} onClick={() => onCompose(message)}>
            Edit and republish
          </Button>
        )}
        {!isSent && responseTopic !== undefined && (
          <Button icon={Reply} onClick={() => onCompose({ topic: responseTopic, properties: { correlationData } })}>
            Respond
          </Button>
        )}
      </Toolbar>
    </Panel>
  );
}
