import type { QueryKey } from "@tanstack/react-query";
import { Pencil } from "lucide-react";
import { type ReactNode, useId, useState } from "react";
import type { Tessera, Versioned } from "tessera-sdk";
import { useRead } from "../../api/read";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { ButtonLink } from "../../ui/Button";
import { Loaded } from "../../ui/Loaded";

interface Props<T> {
  readKey: QueryKey;
  get: (api: Tessera, signal: AbortSignal) => Promise<Versioned<T>>;
  /** `end` leads back to the view. */
  editor: (former: Versioned<T>, end: () => void) => ReactNode;
  children: (resource: T) => ReactNode;
}

/** Shows a resource, or its form while the address has the parameter `edit`. */
export function ViewOrEdit<T>(props: Props<T>): ReactNode {
  const [edit] = useSearchParam("edit");
  return edit === undefined ? <View {...props} /> : <Edit {...props} />;
}

export function EditButton(): ReactNode {
  return (
    <ButtonLink icon={Pencil} needs="credentials:write" link={searchLink({ edit: "" })}>
      Edit
    </ButtonLink>
  );
}

function View<T>({ readKey, get, children }: Props<T>): ReactNode {
  return <Loaded read={useRead(readKey, get)}>{({ data }) => children(data)}</Loaded>;
}

/**
 * Reads the resource once, and not from the cache. An older version could not be saved, and the ETag of a later one
 * would let the form undo somebody else's change.
 */
function Edit<T>({ readKey, get, editor }: Props<T>): ReactNode {
  const changeSearch = useChangeSearch();
  const [former, setFormer] = useState<Versioned<T>>();
  const read = useRead([...readKey, useId()], get, { isKept: false, enabled: !former });
  if (!former && read.data) setFormer(read.data);
  if (!former) return <Loaded read={read}>{() => null}</Loaded>;
  return (
    <div ref={focusFirstField} className="flex flex-col gap-6">
      {editor(former, () => changeSearch({ edit: undefined }, { replace: true }))}
    </div>
  );
}

/** The button that had the focus is gone with the view. */
function focusFirstField(element: HTMLElement | null): void {
  element?.querySelector<HTMLElement>("input:not([type=radio], [type=file]), input:checked, textarea, select")?.focus();
}
