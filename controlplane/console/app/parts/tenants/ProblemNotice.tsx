import type { LinkProps } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { HealthProblem, HealthProblemKind } from "tessera-sdk";
import { sentence } from "../../format/text";
import { ButtonLink } from "../../ui/Button";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { integrationLink } from "../integrations/link";

interface Remedy {
  label: string;
  link: LinkProps;
}

const INTEGRATIONS = { label: "View integrations", to: "/tenants/$tenant/integrations" } as const;
const LIMITS = { label: "View limits", to: "/tenants/$tenant/limits" } as const;
const SETTINGS = { label: "Open settings", to: "/tenants/$tenant/settings" } as const;
const DROPS = { label: "View details", to: "/tenants/$tenant/drops" } as const;
const RETAINED = { label: "View retained messages", to: "/tenants/$tenant/retained" } as const;
const WEBHOOKS = { label: "View webhooks", to: "/tenants/$tenant/webhooks" } as const;

type Page = typeof INTEGRATIONS | typeof LIMITS | typeof SETTINGS | typeof DROPS | typeof RETAINED | typeof WEBHOOKS;

/** Where each kind leads, if it names no queue. Storage without a queue is that of retained messages. */
const PAGES: Partial<Record<HealthProblemKind, Page>> = {
  publishers_waiting: RETAINED,
  storage_filling: RETAINED,
  dropping: DROPS,
  session_expired: DROPS,
  template_error: SETTINGS,
  limit_exceeded: LIMITS,
  messages_refused: DROPS,
  webhook_failing: WEBHOOKS,
  integration_behind: INTEGRATIONS,
  integration_paused: INTEGRATIONS,
  integration_unconfirmed: INTEGRATIONS,
};

const GRAVE: readonly HealthProblemKind[] = ["no_quorum", "publishers_waiting"];

/** A problem of a tenant, with what ends it and a button to the page on which that is done. */
export function ProblemNotice({ tenant, problem }: { tenant: string; problem: HealthProblem }): ReactNode {
  const { kind, detail, advice } = problem;
  const remedy = remedyOf(tenant, problem);
  const action = remedy && (
    <ButtonLink isSmall link={remedy.link}>
      {remedy.label}
    </ButtonLink>
  );
  return (
    <Notice tone={GRAVE.includes(kind) ? "bad" : "warn"} action={action}>
      <Prose text={sentence(detail)} />
      {advice && (
        <p className="mt-1 text-muted">
          <Prose text={advice} />
        </p>
      )}
    </Notice>
  );
}

function remedyOf(tenant: string, { kind, queue }: HealthProblem): Remedy | undefined {
  const params = { tenant };
  switch (queue?.kind) {
    case "client":
      return { label: "Open client", link: { to: "/tenants/$tenant/client", params, search: { id: queue.name } } };
    case "shared_subscription": {
      const search = { topic: topicMatching(queue.name) };
      return { label: "View members", link: { to: "/tenants/$tenant/receivers", params, search } };
    }
    case "backlog":
      return { label: "Open integration", link: integrationLink(tenant, queue.name) };
    case "dead_letters":
      return { label: "View dead letters", link: integrationLink(tenant, queue.name, "dead-letters") };
    default: {
      const page = PAGES[kind];
      return page && { label: page.label, link: { to: page.to, params } };
    }
  }
}

/** Subscribers are found by a topic, so the members of a group are found by one that its filter matches. */
function topicMatching(sharedFilter: string): string {
  return sharedFilter.replace(/^(\$queue|\$o?share\/[^/]*)\//, "").replaceAll(/[+#]/g, "any");
}
