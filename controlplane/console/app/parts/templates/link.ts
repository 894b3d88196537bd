import type { LinkProps } from "@tanstack/react-router";

export function templateLink(organization: string, name: string, tab?: string): LinkProps {
  return { to: "/organizations/$organization/template", params: { organization }, search: { name, tab } };
}
