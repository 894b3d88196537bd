import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { useHasScope, useTenant } from "../../api/context";
import { Badge } from "../../ui/Badge";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { templateLink } from "./link";

/** Something in a tenant that may be a copy from its template. */
export interface MaybeManaged {
  name: string;
  managed_by?: string | null;
}

/** The name in a row, marked if it is that of a copy. */
export function NameOf({ object: { name, managed_by } }: { object: MaybeManaged }): ReactNode {
  return (
    <span className="flex items-center gap-2">
      <span className="truncate">
        <Mono text={name} />
      </span>
      {managed_by && (
        <span className="shrink-0">
          <Badge>Managed</Badge>
        </span>
      )}
    </span>
  );
}

/** Says where a copy is changed. It shows nothing for what is the tenant's own. */
export function ManagedNotice({ object: { managed_by }, tab }: { object: MaybeManaged; tab?: string }): ReactNode {
  if (!managed_by) return null;
  return (
    <Notice>
      Managed by the template <TemplateName name={managed_by} tab={tab} />. It can be changed only there.
    </Notice>
  );
}

/** The template of the page's tenant. A tenant's own key cannot open it, and gets no link. */
export function TemplateName({ name, tab }: { name: string; tab?: string }): ReactNode {
  const { organization } = useTenant();
  const text = <Mono text={name} wraps />;
  if (!useHasScope("organizations:read") || !organization) return text;
  return (
    <Link {...templateLink(organization, name, tab)} className="link">
      {text}
    </Link>
  );
}
