import { X } from "lucide-react";
import type { ReactNode } from "react";
import { Store, useStore } from "../api/store";
import { dismissToast, type Toast, toasts } from "../api/toasts";
import { Button } from "./Button";
import { TONE_LOOKS } from "./Notice";

/** The ids of the open modals, the topmost last. */
export const openModals = new Store<readonly string[]>([]);

/** A modal covers and mutes all outside of it. So each has its own place for toasts, and the topmost shows them. */
export function Toasts({ modal }: { modal?: string }): ReactNode {
  const all = useStore(toasts);
  const isTopmost = useStore(openModals).at(-1) === modal;
  return (
    <div role="status" className="pointer-events-none fixed inset-x-3 bottom-3 z-20 flex flex-col items-center gap-2">
      {isTopmost && all.map((toast) => <ToastLine key={toast.id} toast={toast} />)}
    </div>
  );
}

function ToastLine({ toast }: { toast: Toast }): ReactNode {
  const { Icon, color } = TONE_LOOKS[toast.tone];
  return (
    <div className="flex max-w-lg items-center gap-2.5 rounded-lg border bg-surface py-1.5 pr-1.5 pl-3 shadow-lg">
      <Icon className={`size-4 shrink-0 ${color}`} />
      <p className="min-w-0 wrap-anywhere">{toast.text}</p>
      <Button
        variant="quiet"
        isSmall
        icon={X}
        aria-label="Dismiss"
        className="pointer-events-auto"
        onClick={() => dismissToast(toast.id)}
      />
    </div>
  );
}
