import type { ReactNode } from "react";
import type { DeliveryQuestion, RecentDrop } from "tessera-sdk";
import { useFilter } from "../../../api/search";
import { Section } from "../../../ui/Page";
import { Segments } from "../../../ui/Segments";
import { DropTable } from "../DropTable";

const SCOPES = [
  { value: "", label: "This client or topic" },
  { value: "all", label: "All" },
];

export function Drops({ question, drops }: { question: DeliveryQuestion; drops: readonly RecentDrop[] }): ReactNode {
  const [scope, setScope] = useFilter("drops");
  const rows = drops.filter(
    ({ client_id, topic }) => scope === "all" || client_id === question.client_id || topic === question.topic,
  );
  return (
    <Section
      title="Recent drops"
      description="A sample of denied and dropped messages."
      actions={<Segments label="Drops to show" choices={SCOPES} value={scope} onChange={setScope} />}
    >
      <DropTable drops={rows} />
    </Section>
  );
}
