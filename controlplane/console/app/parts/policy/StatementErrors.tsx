import { type ReactNode, useId } from "react";
import { FieldNotes } from "../../ui/Field";
import { useFieldErrors } from "../../ui/Form";
import { describeError } from "./statements";

/** The errors of a request whose statements are edited in another form. */
export function StatementErrors({ pointer }: { pointer: string }): ReactNode {
  const errors = useFieldErrors(pointer).map((error) => describeError(pointer, error));
  return <FieldNotes id={useId()} error={errors.join(" ") || undefined} />;
}
