import type { ReactNode } from "react";
import { useHasScope } from "../../api/context";
import { useSearchParam } from "../../api/search";
import { Button } from "../../ui/Button";
import { Dialog } from "../../ui/Modal";

export function SettingRows({ children }: { children: ReactNode }): ReactNode {
  return <div className="divide-y rounded-lg border bg-surface">{children}</div>;
}

interface RowProps {
  title: ReactNode;
  /** Its value, or what it means. */
  children: ReactNode;
  control?: ReactNode;
}

export function SettingRow({ title, children, control }: RowProps): ReactNode {
  return (
    <div className="flex flex-wrap items-center justify-between gap-x-8 gap-y-2 px-4 py-3">
      <div className="min-w-0 max-w-2xl grow basis-64">
        <div className="font-medium">{title}</div>
        <div className="mt-0.5 text-muted wrap-anywhere">{children}</div>
      </div>
      {control}
    </div>
  );
}

interface EditProps {
  /** The value of the parameter `edit` that opens it. */
  id: string;
  label: string;
  needs: string;
  children: (close: () => void) => ReactNode;
}

/** A button, and the dialog with a form that it opens. */
export function EditButton({ id, label, needs, children }: EditProps): ReactNode {
  const [edited, setEdited] = useSearchParam("edit");
  const isAllowed = useHasScope(needs);
  const close = (): void => setEdited(undefined);
  return (
    <>
      <Button needs={needs} onClick={() => setEdited(id)}>
        {label}
      </Button>
      {edited === id && isAllowed && (
        <Dialog title={label} onClose={close}>
          {children(close)}
        </Dialog>
      )}
    </>
  );
}
