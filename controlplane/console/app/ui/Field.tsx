import { CircleAlert } from "lucide-react";
import { type ReactNode, useId } from "react";
import { useFieldError } from "./Form";
import { Prose } from "./Prose";

/** The look of every input. */
export const CONTROL =
  "w-full min-w-0 rounded-md border border-control/70 bg-surface px-2.5 outline-offset-0 disabled:bg-subtle disabled:text-muted aria-invalid:border-bad";

export interface FieldProps {
  label: ReactNode;
  /** Says what to enter, or what it causes. */
  hint?: ReactNode;
  /** The member of the request whose errors stand here, such as `/username`. */
  pointer?: string;
  isOptional?: boolean;
}

export interface ControlProps {
  id: string;
  "aria-describedby": string;
  "aria-invalid": boolean;
}

/** The label, hint and error around an input. */
export function Field(props: FieldProps & { children: (control: ControlProps) => ReactNode }): ReactNode {
  const { label, hint, pointer, isOptional = false, children } = props;
  const id = useId();
  const error = useFieldError(pointer);
  return (
    <div className="flex min-w-0 flex-col gap-1.5">
      <label htmlFor={id} className="font-medium">
        {label} {isOptional && <span className="font-normal text-muted">(optional)</span>}
      </label>
      {children({ id, "aria-describedby": `${id}-notes`, "aria-invalid": error !== undefined })}
      <FieldNotes id={`${id}-notes`} hint={hint} error={error} />
    </div>
  );
}

/** The same around several inputs. */
export function FieldGroup({
  label,
  hint,
  pointer,
  isOptional,
  children,
}: FieldProps & { children: ReactNode }): ReactNode {
  const id = useId();
  const error = useFieldError(pointer);
  return (
    <fieldset aria-describedby={id} className="flex min-w-0 flex-col gap-1.5">
      <legend className="mb-1.5 font-medium">
        {label} {isOptional && <span className="font-normal text-muted">(optional)</span>}
      </legend>
      {children}
      <FieldNotes id={id} hint={hint} error={error} />
    </fieldset>
  );
}

export function FieldNotes({ id, hint, error }: { id: string; hint?: ReactNode; error?: string }): ReactNode {
  return (
    <div id={id} className="flex flex-col gap-1 text-xs empty:hidden">
      {error && (
        <p role="alert" className="flex gap-1.5 text-bad wrap-anywhere">
          <CircleAlert className="mt-px size-3.5 shrink-0" />
          <span>
            <Prose text={error} />
          </span>
        </p>
      )}
      {hint && <p className="text-muted">{hint}</p>}
    </div>
  );
}
