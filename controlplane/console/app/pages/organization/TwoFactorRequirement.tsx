import type { ReactNode } from "react";
import type { SecondFactorRequirement, Versioned } from "tessera-sdk";
import { useHasScope, useOrganization } from "../../api/context";
import { useRead } from "../../api/read";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Section } from "../../ui/Page";
import { OWNER_SCOPE } from "./rights";

export function TwoFactorRequirement(): ReactNode {
  const { id } = useOrganization();
  const read = useRead(["getSecondFactorRequirement", id], (api, signal) =>
    api.getSecondFactorRequirement(id, { signal }),
  );
  return (
    <Section title="Two-factor authentication">
      <Card>
        <Loaded read={read} skeleton={<Skeleton className="h-24" />}>
          {(stored) => <RequirementForm key={stored.etag} organization={id} stored={stored} />}
        </Loaded>
      </Card>
    </Section>
  );
}

function RequirementForm({
  organization,
  stored,
}: {
  organization: string;
  stored: Versioned<SecondFactorRequirement>;
}): ReactNode {
  const [draft, bind] = useDraft({ required: stored.data.required });
  return (
    <Form
      submit="Update requirement"
      variant="secondary"
      needs={OWNER_SCOPE}
      send={(api) => api.putSecondFactorRequirement(organization, draft, { ifMatch: stored.etag })}
      done="Requirement updated."
    >
      <Checkbox
        label="Require two-factor authentication"
        hint="Members who have not set it up, including you, must do so before they can continue. This does not affect API keys or your organization's single sign-on."
        disabled={!useHasScope(OWNER_SCOPE)}
        {...bind("required")}
      />
    </Form>
  );
}
