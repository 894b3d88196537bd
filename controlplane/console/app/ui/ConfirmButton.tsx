import { type ReactNode, useState } from "react";
import { InvalidField } from "../api/failure";
import type { WriteOptions } from "../api/write";
import { Button, type ButtonLook } from "./Button";
import { Form } from "./Form";
import { TextField } from "./fields";
import { Dialog } from "./Modal";
import { Mono } from "./Mono";

interface Props<R> extends WriteOptions<R>, ButtonLook {
  /** The text of both the button and the one that confirms, such as "Delete". */
  label: string;
  /** The question, such as "Delete this policy?" */
  title: string;
  /** The user must type this name. Give it whenever something is lost for good. */
  name?: string;
  /** Says what is lost. */
  children: ReactNode;
}

/** A button that says what its request will destroy, and asks first. */
export function ConfirmButton<R>(props: Props<R>): ReactNode {
  const { label, variant = "danger", icon, isSmall, needs } = props;
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <Button {...{ variant, icon, isSmall, needs }} onClick={() => setIsOpen(true)}>
        {label}
      </Button>
      {isOpen && <Confirmation {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function Confirmation<R>(props: Props<R> & { onClose: () => void }): ReactNode {
  const { label, title, name, send, done, onDone, onClose, children } = props;
  const [typed, setTyped] = useState("");
  const check = (): void => {
    if (name !== undefined && typed !== name)
      throw new InvalidField("/confirmation", "Type the name exactly as above.");
  };
  const finish = (result: R): unknown => {
    onClose();
    return onDone?.(result);
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <Form
        {...{ send, check, done }}
        onDone={finish}
        submit={label}
        variant="destructive"
        isDisposable
        onCancel={onClose}
      >
        <div className="flex flex-col gap-2 text-muted">{children}</div>
        {name !== undefined && (
          <TextField
            label={
              <>
                Type <Mono text={name} wraps /> to confirm
              </>
            }
            pointer="/confirmation"
            isMono
            value={typed}
            onChange={setTyped}
          />
        )}
      </Form>
    </Dialog>
  );
}
