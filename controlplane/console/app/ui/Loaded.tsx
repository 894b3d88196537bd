import { CloudOff, Lock, RotateCw, SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { describeFailure, isUnauthenticated } from "../api/failure";
import type { Read } from "../api/read";
import { formatDateTime } from "../format/time";
import { Button } from "./Button";
import { Copyable } from "./Copy";
import { Empty } from "./Empty";
import { Notice } from "./Notice";

const ICONS = { refused: Lock, missing: SearchX, failed: CloudOff };

interface Props<T> {
  read: Read<T>;
  /** Stands there while loading. It should be as high as what follows. */
  skeleton?: ReactNode;
  children: (data: T) => ReactNode;
}

/** Shows what was read, or else that it is loading, was refused or has failed. */
export function Loaded<T>({ read, skeleton = <Skeleton />, children }: Props<T>): ReactNode {
  if (isUnusable(read)) return <Failed error={read.error} onRetry={read.refetch} />;
  if (read.data === undefined) return skeleton;
  return (
    <>
      <Outdated read={read} />
      {children(read.data)}
    </>
  );
}

/** A former result stays through an outage and a new sign-in, but not when the resource is gone or forbidden. */
export function isUnusable(read: Read<unknown>): boolean {
  if (!read.isError) return false;
  return read.data === undefined || (describeFailure(read.error).kind !== "failed" && !isUnauthenticated(read.error));
}

/** Says that what is shown could not be read again. */
export function Outdated({ read }: { read: Read<unknown> }): ReactNode {
  if (!read.isError || isUnusable(read) || isUnauthenticated(read.error)) return null;
  const retry = (
    <Button isSmall isBusy={read.isFetching} onClick={() => read.refetch()}>
      Try again
    </Button>
  );
  return (
    <Notice tone="warn" action={retry}>
      {describeFailure(read.error).title}, so this may be out of date. Last updated {formatDateTime(read.dataUpdatedAt)}
      .
    </Notice>
  );
}

export function Failed({ error, onRetry }: { error: unknown; onRetry?: () => unknown }): ReactNode {
  const { kind, title, detail, advice, requestId } = describeFailure(error);
  const retry = kind === "failed" && onRetry && (
    <Button icon={RotateCw} onClick={() => onRetry()}>
      Try again
    </Button>
  );
  return (
    <div role="alert">
      <Empty icon={ICONS[kind]} title={title} action={retry}>
        {detail} {advice}
        {requestId && (
          <p className="mt-2">
            Request ID <Copyable text={requestId} />
          </p>
        )}
      </Empty>
    </div>
  );
}

export function Skeleton({ className = "h-32" }: { className?: string }): ReactNode {
  return (
    <div
      role="status"
      aria-busy
      aria-label="Loading"
      className={`rounded-lg bg-subtle motion-safe:animate-pulse ${className}`}
    />
  );
}
