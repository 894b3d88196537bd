import type { LucideIcon } from "lucide-react";
import type { ComponentType, ReactNode } from "react";
import type { Template } from "tessera-sdk";
import type { Column } from "../../ui/Table";
import type { Entry, EntryPut, Member } from "./document";

export interface EditorProps<M extends Member> {
  template: Template;
  /** A new entry has none. */
  stored?: Entry<M>;
  /** Puts the form around the fields. `request` throws `InvalidField`. */
  form: (request: () => EntryPut<M>, fields: ReactNode) => ReactNode;
}

export interface EntryProps<M extends Member> {
  template: Template;
  entry: Entry<M>;
}

/** All in which one kind of a template's entries differs from the others. */
export interface EntryKind<M extends Member> {
  member: M;
  /** Such as "token issuer". */
  noun: string;
  title: string;
  icon: LucideIcon;
  /** Says what the copies do. */
  description: string;
  /** Says what removing one causes. */
  loss: string;
  /** The columns after the name. */
  columns: readonly Column<Entry<M>>[];
  Editor: ComponentType<EditorProps<M>>;
  /** Stands below the form of an entry that exists. */
  Details?: ComponentType<EntryProps<M>>;
  /** What is left to do after one was added. Without it, the panel closes. */
  NextSteps?: ComponentType<EntryProps<M>>;
}
