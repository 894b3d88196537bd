import { Terminal } from "lucide-react";
import {
  type ChangeEvent,
  createContext,
  type ReactNode,
  type SubmitEvent,
  useContext,
  useEffect,
  useRef,
  useState,
} from "react";
import type { Tessera } from "tessera-sdk";
import { curlCommand } from "../api/curl";
import { describeFailure, fieldErrors, isUnauthenticated } from "../api/failure";
import { showToast } from "../api/toasts";
import { useWrite, type WriteOptions } from "../api/write";
import { sentence } from "../format/text";
import { Button, type ButtonLook } from "./Button";
import { copyText } from "./Copy";
import { Notice } from "./Notice";
import { EDITED } from "./unsaved";

interface FormState {
  error: unknown;
  pointerBase: string;
  /** The pointers of the fields that are shown. An error of another member stands below the fields. */
  pointers: Set<string>;
  clearError: () => void;
}

const FormContext = createContext<FormState | undefined>(undefined);

function isWithin(pointer: string, field: string): boolean {
  return pointer === field || pointer.startsWith(`${field}/`);
}

/** The errors of a request, with pointers that begin at the object which the fields edit. */
function errorsOf(error: unknown, base = ""): ReturnType<typeof fieldErrors> {
  return fieldErrors(error).map((one) =>
    isWithin(one.pointer, base) ? { ...one, pointer: one.pointer.slice(base.length) } : one,
  );
}

/** What the last request has found wrong with a member of its body, such as `/username`, or with a part of it. */
export function useFieldError(pointer: string | undefined): string | undefined {
  const errors = useFieldErrors(pointer);
  return errors.map(({ detail }) => sentence(detail)).join(" ") || undefined;
}

/** The same with the pointer of each error, for a field that says in which of its parts the error is. */
export function useFieldErrors(pointer: string | undefined): ReturnType<typeof fieldErrors> {
  const form = useContext(FormContext);
  const pointers = form?.pointers;
  useEffect(() => {
    if (pointer === undefined) return;
    pointers?.add(pointer);
    return () => void pointers?.delete(pointer);
  }, [pointers, pointer]);
  return errorsOf(form?.error, form?.pointerBase).filter(
    (error) => pointer !== undefined && isWithin(error.pointer, pointer),
  );
}

/** A list of fields calls the result when it loses an item. An error would otherwise stand at the next one. */
export function useClearError(): () => void {
  const form = useContext(FormContext);
  return () => {
    if (form?.error) form.clearError();
  };
}

interface Props<R> extends WriteOptions<R>, Pick<ButtonLook, "variant" | "needs"> {
  /** The text of the button that sends it. */
  submit: string;
  /** Throws `InvalidField` if the form may not be sent yet, and is awaited. "Copy as curl" does not call it. */
  check?: (api: Tessera) => unknown;
  onCancel?: () => void;
  /** Where the request has the object that the fields edit, unless that is its whole body. */
  pointerBase?: string;
  /** It is a form that only a browser can send, such as the sign-in: its one button is as wide as the form. */
  isForBrowser?: boolean;
  /** Its buttons and its failure stay at the lower edge of the window while the fields scroll. */
  hasStickyButtons?: boolean;
  /** What is typed into it is not worth a question before it is discarded. */
  isDisposable?: boolean;
  children: ReactNode;
}

/** Fields and the request that they make. Each error stands at the field whose `pointer` it has. */
export function Form<R>(props: Props<R>): ReactNode {
  const { send, check, submit, variant = "primary", needs, onCancel, isForBrowser = false, children } = props;
  const { pointerBase = "", hasStickyButtons = false, isDisposable = isForBrowser || props.changesNothing } = props;
  const element = useRef<HTMLFormElement>(null);
  const write = useWrite<R>({
    ...props,
    send: async (api) => {
      await check?.(api);
      const result = await send(api);
      element.current?.removeAttribute(EDITED);
      return result;
    },
  });
  const [pointers] = useState(() => new Set<string>());
  useEffect(() => {
    if (write.error) element.current?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus();
  }, [write.error]);
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    event.stopPropagation();
    if (!write.isPending) write.mutate();
  };
  const onChange = ({ currentTarget: form, target }: ChangeEvent<HTMLFormElement>): void => {
    // React also passes on the events of a dialog that this form has opened.
    if (form.contains(target)) form.setAttribute(EDITED, isDisposable ? "disposable" : "draft");
  };
  const cancel = (): void => {
    element.current?.removeAttribute(EDITED);
    onCancel?.();
  };
  return (
    <form
      ref={element}
      className={`flex flex-col gap-4 ${hasStickyButtons ? "**:scroll-mb-20" : ""}`}
      onSubmit={onSubmit}
      onChange={onChange}
    >
      <FormContext value={{ error: write.error, pointerBase, pointers, clearError: write.reset }}>
        {children}
      </FormContext>
      <div
        className={`flex flex-col ${hasStickyButtons ? "sticky bottom-3 gap-2 rounded-lg border bg-surface p-2 shadow-lg" : "gap-4"}`}
      >
        {isUnauthenticated(write.error) && !isForBrowser ? (
          <Notice tone="warn">This was not sent, because your session had ended. Try again.</Notice>
        ) : (
          write.error && <FormFailure error={write.error} {...{ pointerBase, pointers }} />
        )}
        <div className={`flex flex-wrap items-center gap-2 ${hasStickyButtons ? "" : "pt-1"}`}>
          <Button type="submit" {...{ variant, needs }} isBusy={write.isPending} className={isForBrowser ? "grow" : ""}>
            {submit}
          </Button>
          {onCancel && <Button onClick={cancel}>Cancel</Button>}
          {!isForBrowser && <CurlButton send={send} />}
        </div>
      </div>
    </form>
  );
}

function FormFailure({ error, pointerBase, pointers }: Omit<FormState, "clearError">): ReactNode {
  const errors = errorsOf(error, pointerBase);
  const elsewhere = errors.filter(({ pointer }) => ![...pointers].some((field) => isWithin(pointer, field)));
  if (errors.length > 0 && elsewhere.length === 0) return null;
  const { title, detail, advice, requestId } = describeFailure(error);
  return (
    <Notice tone="bad" title={title}>
      {detail} {advice} {requestId && `Request ID: ${requestId}.`}
    </Notice>
  );
}

function CurlButton({ send }: Pick<WriteOptions<unknown>, "send">): ReactNode {
  const copy = async (): Promise<void> => {
    try {
      const isCopied = await copyText(await curlCommand(location.origin, send));
      if (isCopied) showToast("good", "Command copied. Set TESSERA_API_KEY before you run it.");
    } catch (error) {
      showToast("warn", describeFailure(error).detail);
    }
  };
  return (
    <Button variant="quiet" isSmall icon={Terminal} className="ml-auto" onClick={copy}>
      Copy as curl
    </Button>
  );
}
