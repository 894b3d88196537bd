import type { ReactNode } from "react";
import { Select } from "../../ui/fields";
import { type Qos, qosOf } from "./message";

const CHOICES = ["0", "1", "2"].map((value) => ({ value, label: `QoS ${value}` }));

export function QosSelect({ value, onChange }: { value: Qos; onChange: (qos: Qos) => void }): ReactNode {
  return (
    <Select
      aria-label="QoS"
      className="w-24 shrink-0"
      choices={CHOICES}
      value={String(value)}
      onChange={(chosen) => onChange(qosOf(chosen))}
    />
  );
}
