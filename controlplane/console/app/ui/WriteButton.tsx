import type { ReactNode } from "react";
import { describeFailure } from "../api/failure";
import { showToast } from "../api/toasts";
import { useWrite, type WriteOptions } from "../api/write";
import { Button, type ButtonProps } from "./Button";

/** A button that makes a request at once. What cannot be undone needs a `ConfirmButton` instead. */
export function WriteButton<R>(props: WriteOptions<R> & ButtonProps): ReactNode {
  const { send, done, onDone, changesNothing, ...button } = props;
  const write = useWrite({ send, done, onDone, changesNothing });
  const onError = (error: Error): void => {
    const { title, detail } = describeFailure(error);
    showToast("bad", `${title}. ${detail}`);
  };
  return <Button {...button} isBusy={write.isPending} onClick={() => write.mutateAsync().catch(onError)} />;
}
