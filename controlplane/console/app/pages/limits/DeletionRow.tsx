import { type LinkProps, useNavigate } from "@tanstack/react-router";
import { type ReactNode, useEffect, useState } from "react";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
import { useRead } from "../../api/read";
import { formatCount } from "../../format/numbers";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Checkbox } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { SettingRow } from "./SettingRows";
import type { TenantProps } from "./versionedTenant";

export function DeletionRow({ tenant }: Pick<TenantProps, "tenant">): ReactNode {
  const { id, slug, organization, deletion_protection: isProtected } = tenant;
  const [discards, setDiscards] = useState(false);
  const navigate = useNavigate();
  const next: LinkProps =
    useHasScope("organizations:read") && organization
      ? { to: "/organizations/$organization", params: { organization } }
      : { to: "/" };
  const control = isProtected ? (
    <Button variant="danger" disabled>
      Delete tenant
    </Button>
  ) : (
    <ConfirmButton
      label="Delete tenant"
      title="Delete this tenant?"
      name={slug}
      needs="tenants:delete"
      send={(api) => api.deleteTenant(id, { ...APPLIED, ifDrained: !discards })}
      done={`Tenant ${slug} deleted.`}
      onDone={() => navigate({ ...next, replace: true })}
    >
      <p>
        All devices will be disconnected. Credentials, policies, API keys, sessions, queues and retained messages will
        be permanently deleted.
      </p>
      <p>
        To keep a copy, first run:
        <br />
        <Mono text={`tessera tenant export ${slug} --to ${slug}`} wraps />
      </p>
      <p>Usage history and the audit log are kept. This month's usage is still charged.</p>
      <Undelivered id={id} discards={discards} onChange={setDiscards} />
    </ConfirmButton>
  );
  return (
    <SettingRow title="Deletion" control={control}>
      Permanently delete this tenant and all its credentials and messages.{" "}
      {isProtected && "Disable deletion protection first."}
    </SettingRow>
  );
}

interface UndeliveredProps {
  id: string;
  discards: boolean;
  onChange: (discards: boolean) => void;
}

/** Warns of messages that would be lost. A refused deletion reads them again, so it also shows those that came meanwhile. */
function Undelivered({ id, discards, onChange }: UndeliveredProps): ReactNode {
  const read = useRead(
    ["countUndeliveredMessages", id],
    (api, signal) => api.countUndeliveredMessages(id, { signal }),
    {
      isKept: false,
    },
  );
  // The consent ends with its dialog.
  useEffect(() => () => onChange(false), [onChange]);
  const count = read.data?.data.messages ?? 0;
  if (!read.isError && count === 0 && !discards) return null;
  const title = read.isError ? "Undelivered messages cannot be counted" : formatCount(count, "undelivered message");
  return (
    <div className="mt-1 flex flex-col gap-3 text-ink">
      <Notice tone="warn" title={title}>
        Messages in queues, backlogs and dead letters will be lost.
      </Notice>
      <Checkbox label="Discard undelivered messages" value={discards} onChange={onChange} />
    </div>
  );
}
