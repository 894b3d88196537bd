import { X } from "lucide-react";
import {
  createContext,
  type ReactNode,
  type SyntheticEvent,
  useContext,
  useEffectEvent,
  useId,
  useLayoutEffect,
  useRef,
  useState,
} from "react";
import { createPortal } from "react-dom";
import { visible } from "../format/text";
import { Button } from "./Button";
import { openModals, Toasts } from "./Toasts";
import { EDITED, type Loss, lossIn } from "./unsaved";

interface ModalProps {
  label: string;
  className: string;
  /** Without it, the user cannot close it. */
  onClose?: () => void;
  /** A click beside it closes it. That suits only a modal in which nothing can be lost. */
  closesEasily?: boolean;
  children: ReactNode;
}

/** Closes the modal around it, after a question if something would be lost. */
const RequestClose = createContext<(() => void) | undefined>(undefined);

/** The browser's modal dialog, which keeps the focus inside and returns it. It is open while it is rendered. */
export function Modal({ label, className, onClose, closesEasily = false, children }: ModalProps): ReactNode {
  const id = useId();
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>("[data-focus-first] :is(input, textarea, select)")?.focus();
    openModals.set([...openModals.get(), id]);
    return () => {
      openModals.set(openModals.get().filter((other) => other !== id));
      dialog?.close();
    };
  }, [id]);
  const [loss, setLoss] = useState<Loss>();
  const requestClose = (): void => {
    const found = lossIn(element.current);
    if (found) setLoss(found);
    else onClose?.();
  };
  useEscape(id, requestClose);
  // A phone's back gesture closes a dialog without a key.
  const onClosedByBrowser = (): void => {
    element.current?.showModal();
    requestClose();
  };
  const discard = (): void => {
    setLoss(undefined);
    for (const form of element.current?.querySelectorAll("form") ?? []) form.removeAttribute(EDITED);
    onClose?.();
  };
  // React also passes the events of a modal to the modal that has opened it.
  const isOwn = (event: SyntheticEvent): boolean => event.target === event.currentTarget;
  const canLoseSomething = (): boolean => element.current?.querySelector("form, [data-shown-once]") != null;
  return createPortal(
    <dialog
      ref={element}
      aria-label={label}
      className={`flex-col bg-surface text-ink shadow-2xl open:flex ${className}`}
      onClose={(event) => isOwn(event) && !event.currentTarget.open && onClosedByBrowser()}
      onPointerDown={(event) => isOwn(event) && (closesEasily || !canLoseSomething()) && onClose?.()}
    >
      <RequestClose value={requestClose}>{children}</RequestClose>
      {loss && <DiscardDialog loss={loss} onKeep={() => setLoss(undefined)} onDiscard={discard} />}
      <Toasts modal={id} />
    </dialog>,
    document.body,
  );
}

/** The topmost modal takes the key itself, since a browser lets a page prevent the event `cancel` only once. */
function useEscape(modal: string, onEscape: () => void): void {
  const onKey = useEffectEvent((event: KeyboardEvent) => {
    if (event.key !== "Escape" || event.defaultPrevented || event.isComposing || openModals.get().at(-1) !== modal)
      return;
    event.preventDefault();
    onEscape();
  });
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => onKey(event);
    addEventListener("keydown", listener);
    return () => removeEventListener("keydown", listener);
  }, []);
}

const QUESTIONS = {
  draft: {
    title: "Discard unsaved changes?",
    text: "What you have entered will be lost.",
    keep: "Keep editing",
    discard: "Discard",
  },
  secret: {
    title: "Have you saved the secret?",
    text: "You cannot view it again later.",
    keep: "Go back",
    discard: "Yes, close",
  },
};

export function DiscardDialog(props: { loss: Loss; onKeep: () => void; onDiscard: () => void }): ReactNode {
  const { title, text, keep, discard } = QUESTIONS[props.loss];
  return (
    <Dialog title={title} onClose={props.onKeep}>
      <p className="text-muted">{text}</p>
      <div className="flex gap-2">
        <Button variant="primary" onClick={props.onKeep}>
          {keep}
        </Button>
        <Button variant="danger" onClick={props.onDiscard}>
          {discard}
        </Button>
      </div>
    </Dialog>
  );
}

interface Props {
  title: string;
  onClose: () => void;
  children: ReactNode;
}

function CloseButton(): ReactNode {
  const requestClose = useContext(RequestClose);
  return <Button variant="quiet" icon={X} aria-label="Close" className="-my-1 -mr-2" onClick={requestClose} />;
}

/** A question or a short form in the middle of the screen. */
export function Dialog({ title, onClose, children }: Props): ReactNode {
  return (
    <Modal
      label={title}
      onClose={onClose}
      className="mx-auto mt-[12vh] max-h-[80dvh] w-lg max-w-[calc(100vw-1.5rem)] rounded-xl border"
    >
      <div className="flex items-start justify-between gap-4 px-5 pt-5">
        <h2 className="min-w-0 font-semibold text-lg wrap-anywhere">{title}</h2>
        <CloseButton />
      </div>
      <div data-focus-first className="flex flex-col gap-4 overflow-y-auto px-5 pt-3 pb-5">
        {children}
      </div>
    </Modal>
  );
}

interface PanelProps extends Props {
  /** What it shows, such as "Credential". The title is then the name, in a fixed-width face. */
  kind?: string;
  isWide?: boolean;
}

/** The details or the form of a row, at the right edge. A parameter of the address decides whether it is open. */
export function Panel({ title, kind, isWide = false, onClose, children }: PanelProps): ReactNode {
  return (
    <Modal
      label={kind ? `${kind} ${title}` : title}
      onClose={onClose}
      className={`ml-auto h-dvh max-h-none max-w-full sm:border-l ${isWide ? "w-5xl" : "w-xl"}`}
    >
      <div className="flex items-start justify-between gap-4 border-b px-4 py-4 sm:px-6">
        <div className="min-w-0">
          {kind && <p className="text-muted text-xs">{kind}</p>}
          <h2 className="line-clamp-3 text-lg wrap-anywhere">
            <span className={kind ? "mono" : "font-semibold"}>{visible(title)}</span>
          </h2>
        </div>
        <CloseButton />
      </div>
      <div
        data-focus-first={kind ? undefined : true}
        className="flex grow flex-col gap-6 overflow-y-auto px-4 py-5 *:shrink-0 sm:px-6"
      >
        {children}
      </div>
    </Modal>
  );
}
