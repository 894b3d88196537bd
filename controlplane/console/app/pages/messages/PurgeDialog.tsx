import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { InvalidField } from "../../api/failure";
import { useSearchParam } from "../../api/search";
import { showToast } from "../../api/toasts";
import { formatCount, formatNumber } from "../../format/numbers";
import { visible } from "../../format/text";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { type Count, countMatching, purgeSteps } from "./purge";

/** Counts what a filter matches, asks, and then removes it in steps. */
export function PurgeDialog({ initialFilter }: { initialFilter: string }): ReactNode {
  const { id } = useTenant();
  const [, setParam] = useSearchParam("purge");
  const close = (): void => setParam(undefined);
  const [filter, setFilter] = useState(initialFilter);
  const [count, setCount] = useState<Count>();
  const mayMatch = count && (count.messages > 0 || !count.isComplete);
  return (
    <Dialog key={mayMatch ? "purge" : "count"} title="Purge retained messages" onClose={close}>
      {mayMatch ? (
        <PurgeForm count={count} onClose={close} />
      ) : (
        <Form
          submit="Count messages"
          changesNothing
          send={(api) => countMatching(api, id, filter)}
          onDone={setCount}
          onCancel={close}
        >
          <p className="text-muted">
            Delete all retained messages that match a topic filter. You can review the count first.
          </p>
          <TextField
            label="Topic filter"
            pointer="/filter"
            placeholder="devices/+/state"
            hint="# matches every topic that does not begin with $."
            isMono
            value={filter}
            onChange={setFilter}
          />
          {count?.filter === filter && <Notice>No retained message matches this filter.</Notice>}
        </Form>
      )}
    </Dialog>
  );
}

function PurgeForm({ count, onClose }: { count: Count; onClose: () => void }): ReactNode {
  const { id } = useTenant();
  const { filter, messages, isComplete } = count;
  const [typed, setTyped] = useState("");
  const [removed, setRemoved] = useState<number>();
  const isShown = useIsShown();
  const check = (): void => {
    if (typed !== visible(filter)) throw new InvalidField("/confirmation", "Type the filter exactly as above.");
  };
  const purge = async (api: Tessera): Promise<{ total: number; isStopped: boolean }> => {
    // After a failure, the next try counts on.
    let total = removed ?? 0;
    for await (const step of purgeSteps(api, id, { filter })) {
      total += step.count;
      setRemoved(total);
      if (step.more && !isShown()) return { total, isStopped: true };
    }
    return { total, isStopped: false };
  };
  const report = ({ total, isStopped }: Awaited<ReturnType<typeof purge>>): void => {
    const text = `Deleted ${formatCount(total, "retained message")}.`;
    showToast(isStopped ? "warn" : "good", isStopped ? `Purge stopped. ${text}` : `Purge complete. ${text}`);
    if (isShown()) onClose();
  };
  return (
    <Form submit="Purge" variant="destructive" check={check} send={purge} onDone={report} onCancel={onClose}>
      <Notice
        tone="warn"
        title={
          <>
            <Mono text={filter} wraps /> matches {!isComplete && "at least "}
            {formatCount(messages, "retained message")}
          </>
        }
      >
        Matching messages will be permanently deleted. Subscribers are not notified.
      </Notice>
      <TextField
        label={
          <>
            Type <Mono text={filter} wraps /> to confirm
          </>
        }
        pointer="/confirmation"
        isMono
        value={typed}
        onChange={setTyped}
      />
      {removed !== undefined && <Progress removed={removed} total={isComplete ? messages : undefined} />}
    </Form>
  );
}

function Progress({ removed, total }: { removed: number; total: number | undefined }): ReactNode {
  return (
    <div role="status" className="flex flex-col gap-1.5">
      {total !== undefined && (
        <div aria-hidden className="h-1.5 overflow-hidden rounded-full bg-subtle">
          <div className="h-full bg-accent" style={{ width: `${(removed / total) * 100}%` }} />
        </div>
      )}
      <p className="text-muted text-xs">
        {formatNumber(removed)} {total !== undefined && `of ${formatNumber(total)} `}deleted. Cancelling does not
        restore deleted messages.
      </p>
    </div>
  );
}

/** Returns a function that tells whether the component is still there. */
function useIsShown(): () => boolean {
  const isShown = useRef(false);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  return () => isShown.current;
}
