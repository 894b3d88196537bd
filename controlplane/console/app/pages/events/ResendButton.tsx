import { RotateCcw } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { EventResend } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { InvalidField } from "../../api/failure";
import { Button } from "../../ui/Button";
import { Form } from "../../ui/Form";
import { RadioField, TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";

const STARTS = [
  {
    value: "time",
    label: "From a specific time",
    hint: "Choose a later time to skip events that your endpoint keeps rejecting.",
  },
  { value: "oldest", label: "From the oldest event in the log" },
] as const;

type Start = (typeof STARTS)[number]["value"];

function resendOf(start: Start, localTime: string): EventResend {
  if (start === "oldest") return {};
  const time = new Date(localTime);
  if (Number.isNaN(time.getTime())) throw new InvalidField("/from_time", "Enter a date and a time.");
  return { from_time: time.toISOString() };
}

export function ResendButton({ name }: { name: string }): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <Button icon={RotateCcw} needs="tenants:write" onClick={() => setIsOpen(true)}>
        Resend events
      </Button>
      {isOpen && <ResendDialog name={name} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function ResendDialog({ name, onClose }: { name: string; onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const [start, setStart] = useState<Start>("time");
  const [time, setTime] = useState("");
  return (
    <Dialog title="Resend events" onClose={onClose}>
      <Form
        submit="Resend"
        send={(api) => api.resendEvents(tenant.id, name, resendOf(start, time))}
        done="Resending events."
        onDone={onClose}
        onCancel={onClose}
      >
        <p className="text-muted">
          Events from the event log are sent again with their original IDs. Refusals and message counts are not logged,
          so they cannot be resent.
        </p>
        <RadioField label="Start" choices={STARTS} value={start} onChange={setStart} />
        {start === "time" && (
          <TextField
            label="Date and time"
            hint={`In your time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`}
            type="datetime-local"
            pointer="/from_time"
            value={time}
            onChange={setTime}
          />
        )}
      </Form>
    </Dialog>
  );
}
