import { KeyRound } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { formatDateTime } from "../format/time";
import { Button } from "../ui/Button";
import { Form } from "../ui/Form";
import { SelectField } from "../ui/fields";
import { Dialog } from "../ui/Modal";
import { Section } from "../ui/Page";
import { SecretOnce } from "../ui/SecretOnce";

const OVERLAPS = [
  { value: "0", label: "Now" },
  { value: "3600", label: "In 1 hour" },
  { value: "86400", label: "In 1 day" },
  { value: "604800", label: "In 7 days" },
];

export function NewSecret({ secret }: { secret: string }): ReactNode {
  return (
    <div className="flex flex-col gap-3">
      <SecretOnce secret={secret} what="the signing secret" />
      <p className="text-muted">Verify each request with this secret, using our SDKs or a Standard Webhooks library.</p>
    </div>
  );
}

interface Props {
  /** Until when requests are also signed with the former secret. */
  overlapEnd: string | null | undefined;
  /** Gives the new secret. */
  rotate: (api: Tessera, options: { overlapSeconds: number }) => Promise<string | undefined>;
}

export function SigningSecret({ overlapEnd, rotate }: Props): ReactNode {
  const [isRotating, setIsRotating] = useState(false);
  return (
    <Section
      title="Signing secret"
      description={
        overlapEnd
          ? `Requests are also signed with the previous secret until ${formatDateTime(overlapEnd)}.`
          : "It signs each request, and cannot be shown again."
      }
      actions={
        <Button icon={KeyRound} needs="tenants:write" onClick={() => setIsRotating(true)}>
          Rotate secret
        </Button>
      }
    >
      {isRotating && <RotateDialog rotate={rotate} onClose={() => setIsRotating(false)} />}
    </Section>
  );
}

function RotateDialog({ rotate, onClose }: Pick<Props, "rotate"> & { onClose: () => void }): ReactNode {
  const [overlap, setOverlap] = useState("86400");
  const [secret, setSecret] = useState<string>();
  return (
    <Dialog title="Rotate secret" onClose={onClose}>
      {secret === undefined ? (
        <Form
          submit="Rotate"
          send={(api) => rotate(api, { overlapSeconds: Number(overlap) })}
          onDone={setSecret}
          onCancel={onClose}
        >
          <SelectField
            label="Previous secret expires"
            hint="Until then, requests are signed with both secrets."
            choices={OVERLAPS}
            value={overlap}
            onChange={setOverlap}
          />
        </Form>
      ) : (
        <div className="flex flex-col gap-4">
          <NewSecret secret={secret} />
          <Button autoFocus variant="primary" className="self-start" onClick={onClose}>
            Done
          </Button>
        </div>
      )}
    </Dialog>
  );
}
