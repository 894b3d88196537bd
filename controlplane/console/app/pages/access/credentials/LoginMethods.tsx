import type { ReactNode } from "react";
import type { Credential } from "tessera-sdk";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import { type Column, Table } from "../../../ui/Table";
import { Time } from "../../../ui/Time";
import { RevokeSecretButton } from "./RevokeSecretButton";

interface Method {
  kind: string;
  /** What can be shown of it. */
  detail: string;
  created_at: string;
  action?: ReactNode;
}

const COLUMNS: readonly Column<Method>[] = [
  { title: "Type", cell: ({ kind }) => kind, width: "w-28 @md:w-40", wraps: true },
  { title: "Detail", cell: ({ detail }) => <Mono text={detail} /> },
  { title: "Added", cell: ({ created_at }) => <Time at={created_at} />, width: "w-28", from: "sm" },
  { title: "Actions", cell: ({ action }) => action, width: "w-24", isActions: true },
];

/** The valid secrets, passwords and certificates of a credential. */
export function LoginMethods({ credential }: { credential: Credential }): ReactNode {
  const { secrets, passwords = [], certificates = [] } = credential;
  const isLast = secrets.length + passwords.length + certificates.length === 1;
  const methods: Method[] = [
    ...secrets.map(({ key_id, created_at }, age) => ({
      kind: age === 0 ? "Secret" : "Previous secret",
      detail: `Key ID ${key_id}`,
      action: <RevokeSecretButton username={credential.username} keyId={key_id} isLast={isLast} />,
      created_at,
    })),
    ...passwords.map(({ method, created_at }, age) => ({
      kind: age === 0 ? "Password" : "Previous password",
      detail: `${method} hash`,
      created_at,
    })),
    ...certificates.map(({ fingerprint, created_at }) => ({ kind: "Certificate", detail: fingerprint, created_at })),
  ];
  return (
    <Section title="Authentication">
      <Table
        label="Valid secrets, passwords and certificates"
        columns={COLUMNS}
        rows={methods}
        rowKey={({ kind, detail }) => `${kind} ${detail}`}
        empty={<p className="px-4 py-3 text-muted">No secrets, passwords or certificates.</p>}
      />
    </Section>
  );
}
