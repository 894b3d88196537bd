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
    "Authenticate devices with client certificates from your own CA, without creating a credential for each.",
  icon: FileBadge,
  advice: "Register the CA that issues your device certificates. You need its private key once, to verify ownership.",
  loss: "Devices that use its certificates will be disconnected and can no longer connect.",
  param: "authority",
  columns: [
    { title: "Username from", cell: usernameSource, from: "sm" },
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
        <Fact name="Username from">{usernameSource(authority)}</Fact>
        <HistoryFacts of={authority} />
      </Facts>
      <PolicySection of={authority} />
      <Section title="Certificate">
        <CodeBlock text={authority.certificate.replaceAll("\r\n", "\n")} what="the certificate" />
      </Section>
    </>
  );
}
