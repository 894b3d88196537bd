import type { ReactNode } from "react";
import type { Integration } from "tessera-sdk";
import { CodeBlock } from "../../ui/CodeBlock";
import { Section } from "../../ui/Page";

/** `table` or `schema.table` as SQL. */
function quoted(table: string): string {
  return `"${table.replaceAll('"', '""').replace(".", '"."')}"`;
}

interface Props {
  integration: Integration;
  /** The table gets the messages of many tenants. */
  isOfTemplate?: boolean;
}

/** How to create and query the table. It shows nothing for other targets than PostgreSQL. */
export function TableSql({ integration: { create_table_sql, target }, isOfTemplate }: Props): ReactNode {
  const table = target.postgresql?.table;
  if (!create_table_sql || !table) return null;
  const query = [
    `select time, ${isOfTemplate ? "tenant, " : ""}topic, payload_json ->> 'temperature'`,
    `from ${quoted(table)}`,
    "order by time desc",
    "limit 10;",
  ];
  return (
    <>
      <Section
        title="Create table"
        description="Run this once, as the integration's database user. Messages wait until the table exists."
      >
        <CodeBlock text={create_table_sql} what="SQL" />
      </Section>
      <Section
        title="Query messages"
        description="JSON payloads are also stored as jsonb, so you can query their fields."
      >
        <CodeBlock text={query.join("\n")} what="query" wraps />
      </Section>
    </>
  );
}
