import { FileBadge } from "lucide-react";
import type { ReactNode } from "react";
import type { CertificateAuthority } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { PolicyName, PolicySection } from "../../parts/policy/PolicySummary";
import { CodeBlock } from "../../ui/CodeBlock";
import { Fact, Facts } from "../../ui/Facts";
import { Section } from "../../ui/Page";
import { AuthorityEditor, USERNAME_SOURCES } from "./authorities/AuthorityEditor";
import { HistoryFacts } from "./HistoryFacts";
import type { ObjectKind } from "./objects/kind";
import { ObjectsPage } from "./objects/ObjectsPage";

const AUTHORITIES: ObjectKind<CertificateAuthority> = {
  noun: "certificate authority",
  title: "Certificate authorities",
  description:
    "Each device with a client certificate from one of your authorities can log in, and needs no credential.",
  icon: FileBadge,
  advice:
    "Register the authority that issues your devices' certificates. You need its key once, to prove that it is yours.",
  loss: "Devices that logged in with its certificates are disconnected, and those certificates are refused from now on.",
  param: "authority",
  columns: [
    { title: "User name from", cell: usernameSource, from: "sm" },
    { title: "Policy", cell: (authority) => <PolicyName of={authority} /> },
  ],
  list: (api, ...request) => api.listCertificateAuthorities(...request),
  get: (api, ...request) => api.getCertificateAuthority(...request),
  remove: (api, tenant, name) => api.deleteCertificateAuthority(tenant, name, APPLIED),
  Details: AuthorityDetails,
  Editor: AuthorityEditor,
};

export function AuthoritiesPage(): ReactNode {
  return <ObjectsPage kind={AUTHORITIES} />;
}

function usernameSource({ username_from }: CertificateAuthority): string | undefined {
  return USERNAME_SOURCES.find(({ value }) => value === username_from)?.label;
}

function AuthorityDetails({ object: authority }: { object: CertificateAuthority }): ReactNode {
  return (
    <>
      <Facts>
        <Fact name="User name from">{usernameSource(authority)}</Fact>
        <HistoryFacts of={authority} />
      </Facts>
      <PolicySection of={authority} />
      <Section title="Certificate">
        <CodeBlock text={authority.certificate.replaceAll("\r\n", "\n")} what="the certificate" />
      </Section>
    </>
  );
}
