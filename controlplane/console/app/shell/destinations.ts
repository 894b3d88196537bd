import type { LinkProps } from "@tanstack/react-router";
import { Boxes, Building2, Cable, Cpu, KeyRound, type LucideIcon } from "lucide-react";
import { useContext } from "react";
import type { Tessera } from "tessera-sdk";
import { type Caller, platformScopes } from "../api/caller";
import { ScopesContext, TenantContext, useCaller } from "../api/context";
import { useRead } from "../api/read";
import { integrationLink } from "../parts/integrations/link";
import { readIntegrations } from "../parts/integrations/read";
import { useSettled } from "../ui/settled";
import { ACCOUNT_TOPICS, type Area, allowedTopics, ORGANIZATION_TOPICS, PLATFORM_TOPICS } from "./navigation";
import { ACTIONS, hasWords, SYNONYMS } from "./shortcuts";

/** So many tenants, clients or credentials are offered. */
const MATCHES_MAX = 5;

/** A place to which the palette can lead. */
export interface Match {
  group: string;
  title: string;
  synonyms?: string;
  icon: LucideIcon;
  link: LinkProps;
}

/** The pages, actions, organizations, tenants, clients, credentials and integrations that a text finds. */
export function useMatches(area: Area, typed: string): { matches: Match[]; isSearching: boolean } {
  const caller = useCaller();
  const text = typed.trim();
  const searched = useSettled(text);
  const { tenant } = area.params;
  const read = useRead(["palette", tenant, searched], (api, signal) => search(api, tenant, searched, signal), {
    keepsFormer: true,
  });
  const has = (words: string): boolean => words.toLowerCase().includes(text.toLowerCase());
  const found = (read.data ?? []).filter(({ title }) => has(title));
  const scopes = useContext(ScopesContext);
  const allPages = useAreas(area).flatMap(pageMatches);
  const places = [...allPages, ...allPages.flatMap((page) => actionMatches(page, scopes))];
  const pages = places.filter(({ title }) => has(title));
  const related = places.filter(
    ({ group, title, synonyms = "" }) =>
      !has(title) && text.length > 1 && hasWords(`${group} ${title} ${synonyms}`, text),
  );
  const organizations = organizationMatches(caller).filter(({ title }) => has(title));
  return {
    // Without a text, the palette is the list from which one changes the tenant.
    matches: text === "" ? [...found, ...organizations, ...pages] : [...pages, ...organizations, ...found, ...related],
    isSearching: read.isFetching || searched !== text,
  };
}

/** The present area, and the others that the caller can reach from it. */
function useAreas(area: Area): Omit<Area, "name">[] {
  const caller = useCaller();
  const organization = useContext(TenantContext)?.organization;
  const scopes = useContext(ScopesContext);
  const areas: Omit<Area, "name">[] = [area];
  if (organization && scopes.includes("organizations:read"))
    areas.push({ kind: "Organization", params: { organization }, topics: allowedTopics(ORGANIZATION_TOPICS, scopes) });
  if (area.kind !== "Platform" && platformScopes(caller).length > 0)
    areas.push({ kind: "Platform", params: {}, topics: PLATFORM_TOPICS });
  if (area.kind !== "Account") areas.push({ kind: "Account", params: {}, topics: ACCOUNT_TOPICS });
  return areas;
}

function pageMatches({ kind, params, topics }: Omit<Area, "name">): Match[] {
  return topics.flatMap(({ title: topic, icon, pages }) =>
    pages.map(({ title, to }) => ({
      group: topic === title ? kind : `${kind} › ${topic}`,
      title,
      synonyms: SYNONYMS[title],
      icon,
      link: { to, params },
    })),
  );
}

function actionMatches({ icon, link }: Match, scopes: readonly string[]): Match[] {
  return ACTIONS.filter(({ to, needs }) => to === link.to && scopes.includes(needs)).map(
    ({ title, synonyms, search }) => ({
      group: "Action",
      title,
      synonyms,
      icon,
      link: { ...link, search },
    }),
  );
}

function organizationMatches(caller: Caller): Match[] {
  return (caller.kind === "user" ? caller.user.memberships : []).map(({ name, slug }) => ({
    group: "Open organization",
    title: name,
    icon: Building2,
    link: { to: "/organizations/$organization", params: { organization: slug } },
  }));
}

/** A list that refuses the caller or the text offers nothing, and the others still do. */
async function search(api: Tessera, tenant: string | undefined, text: string, signal: AbortSignal): Promise<Match[]> {
  const options = { limit: MATCHES_MAX, signal };
  const tenants = async (): Promise<Match[]> =>
    (await api.listTenants({ ...options, q: text.toLowerCase() || undefined }).page()).data.map(({ slug }) => ({
      group: "Open tenant",
      title: slug,
      icon: Boxes,
      link: { to: "/tenants/$tenant", params: { tenant: slug } },
    }));
  const clients = async (tenant: string): Promise<Match[]> =>
    (await api.listClients(tenant, { ...options, prefix: text }).page()).data.map(({ client_id: id }) => ({
      group: "Open client",
      title: id,
      icon: Cpu,
      link: { to: "/tenants/$tenant/client", params: { tenant }, search: { id } },
    }));
  const credentials = async (tenant: string): Promise<Match[]> =>
    (await api.listCredentials(tenant, { ...options, prefix: text }).page()).data.map(({ username }) => ({
      group: "Open credential",
      title: username,
      icon: KeyRound,
      link: { to: "/tenants/$tenant/credentials", params: { tenant }, search: { credential: username } },
    }));
  const integrations = async (tenant: string): Promise<Match[]> =>
    (await readIntegrations(api, tenant, signal))
      .filter(({ name }) => name.includes(text.toLowerCase()))
      .slice(0, MATCHES_MAX)
      .map(({ name }) => ({
        group: "Open integration",
        title: name,
        icon: Cable,
        link: integrationLink(tenant, name),
      }));
  const lists = await Promise.allSettled([
    tenants(),
    ...(tenant && text ? [clients(tenant), credentials(tenant), integrations(tenant)] : []),
  ]);
  if (lists[0].status === "rejected" && lists.every(({ status }) => status === "rejected")) throw lists[0].reason;
  return lists.flatMap((list) => (list.status === "fulfilled" ? list.value : []));
}
