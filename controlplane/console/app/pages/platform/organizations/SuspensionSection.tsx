import { type ReactNode, useState } from "react";
import type { Organization } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { visible } from "../../../format/text";
import { Button } from "../../../ui/Button";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Dialog } from "../../../ui/Modal";
import { Notice } from "../../../ui/Notice";
import { Section, Toolbar } from "../../../ui/Page";
import { WriteButton } from "../../../ui/WriteButton";

const SCOPE = "tenants:manage";

export function SuspensionSection({ organization }: { organization: Organization }): ReactNode {
  const { id, suspension_reason: reason } = organization;
  const [isAsking, setIsAsking] = useState(false);
  const resume = (
    <WriteButton needs={SCOPE} send={(api) => api.resumeOrganization(id, APPLIED)} done="Organization resumed.">
      Resume organization
    </WriteButton>
  );
  return (
    <Section title="Suspension" description="A suspension stops all its tenants and keeps their data.">
      {reason ? (
        <Notice tone="warn" title="Suspended" action={resume}>
          {visible(reason)}
        </Notice>
      ) : (
        <Toolbar>
          <Button variant="danger" needs={SCOPE} onClick={() => setIsAsking(true)}>
            Suspend organization
          </Button>
        </Toolbar>
      )}
      {isAsking && <SuspendDialog organization={organization} onClose={() => setIsAsking(false)} />}
    </Section>
  );
}

function SuspendDialog({ organization, onClose }: { organization: Organization; onClose: () => void }): ReactNode {
  const [draft, bind] = useDraft({ reason: "" });
  return (
    <Dialog title={`Suspend ${organization.slug}?`} onClose={onClose}>
      <Form
        submit="Suspend"
        variant="danger"
        send={(api) => api.suspendOrganization(organization.id, draft, APPLIED)}
        done="Organization suspended."
        onDone={onClose}
        onCancel={onClose}
      >
        <p>
          All its devices are disconnected now. Members can still sign in and view invoices, but cannot create or delete
          tenants or change plans.
        </p>
        <TextField
          label="Reason"
          hint="Visible to all members of the organization."
          maxLength={256}
          {...bind("reason")}
        />
      </Form>
    </Dialog>
  );
}
