import type { LucideIcon } from "lucide-react";
import type { ComponentType } from "react";
import type { CallOptions, Pager, SharedPolicy, Tessera, Versioned } from "tessera-sdk";
import type { PageOptions } from "../../../api/list";
import type { Column } from "../../../ui/Table";

/** What policies, token issuers, certificate authorities, login webhooks and bans have in common. */
export interface NamedObject extends Pick<SharedPolicy, "id" | "name" | "managed_by" | "created_at" | "updated_at"> {
  /** Only in the response that creates it. */
  secret?: string;
}

export interface EditorProps<T extends NamedObject> {
  kind: ObjectKind<T>;
  /** What is edited, as it was when the form opened. A new object has none. */
  former?: Versioned<T>;
  onSaved: (object: T) => void;
  onCancel: () => void;
}

/** All in which the page of one kind of object differs from the others. */
export interface ObjectKind<T extends NamedObject> {
  /** Such as "token issuer". */
  noun: string;
  title: string;
  description: string;
  icon: LucideIcon;
  /** Says on the empty page when one is of use. */
  advice: string;
  /** Says what deleting one causes. */
  loss: string;
  /** The parameter of the address that has the name of the open one. */
  param: string;
  /** The tab on which a template has those of this kind, if it can have any. */
  templateTab?: string;
  hasWidePanel?: boolean;
  /** The columns between the name and the time of the last change. */
  columns: readonly Column<T>[];
  list: (api: Tessera, tenant: string, options: PageOptions) => Pager<T>;
  get: (api: Tessera, tenant: string, name: string, options?: CallOptions) => Promise<Versioned<T>>;
  remove: (api: Tessera, tenant: string, name: string) => Promise<unknown>;
  Details: ComponentType<{ object: T }>;
  Editor: ComponentType<EditorProps<T>>;
  /** Buttons beside Edit and Delete. */
  Actions?: ComponentType<{ object: T }>;
}
