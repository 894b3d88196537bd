import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { Mono } from "../../ui/Mono";
import { Section } from "../../ui/Page";
import type { HasPolicy } from "./choice";
import { StatementList } from "./StatementList";

/** The policy of a login in a few words, for a row. */
export function PolicyName({ of: { policy, policy_name } }: { of: HasPolicy }): ReactNode {
  if (policy_name) return <Mono text={policy_name} />;
  return policy ? "Custom" : "Everything";
}

/** The policy of a login with its statements, for a panel. */
export function PolicySection({ of: { policy, policy_name } }: { of: HasPolicy }): ReactNode {
  const { slug: tenant } = useTenant();
  const shared = policy_name && (
    <>
      From the shared policy{" "}
      <Link to="/tenants/$tenant/policies" params={{ tenant }} search={{ policy: policy_name }} className="link">
        <Mono text={policy_name} wraps />
      </Link>
      .
    </>
  );
  const none = "Everything. Devices can publish and subscribe to every topic in this tenant.";
  return (
    <Section title="Permissions" description={policy ? shared : none}>
      {policy && <StatementList statements={policy.statements} />}
    </Section>
  );
}
