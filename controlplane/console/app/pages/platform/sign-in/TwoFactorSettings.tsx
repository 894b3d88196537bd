import type { ReactNode } from "react";
import type { SecondFactorSettings, Versioned } from "tessera-sdk";
import { useHasScope } from "../../../api/context";
import { useRead } from "../../../api/read";
import { useDraft } from "../../../ui/draft";
import { Form } from "../../../ui/Form";
import { Checkbox } from "../../../ui/fields";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { Card, Section } from "../../../ui/Page";

export function TwoFactorSettings(): ReactNode {
  const read = useRead(["getSecondFactorSettings"], (api, signal) => api.getSecondFactorSettings({ signal }));
  return (
    <Section
      title="Two-factor authentication"
      description="Affected users must set it up before they can continue. API keys are not affected."
    >
      <Card className="max-w-2xl">
        <Loaded read={read} skeleton={<Skeleton className="h-36" />}>
          {(stored) => <SettingsForm key={stored.etag} stored={stored} />}
        </Loaded>
      </Card>
    </Section>
  );
}

function SettingsForm({ stored }: { stored: Versioned<SecondFactorSettings> }): ReactNode {
  const { required_for_staff, required_for_members } = stored.data;
  const [draft, bind] = useDraft({ required_for_staff, required_for_members });
  const disabled = !useHasScope("users:write");
  return (
    <Form
      submit="Update requirements"
      needs="users:write"
      send={(api) => api.putSecondFactorSettings(draft, { ifMatch: stored.etag })}
      done="Requirements updated."
    >
      <Checkbox
        label="Require for staff"
        hint="Applies to everyone with a platform role, including you."
        disabled={disabled}
        {...bind("required_for_staff")}
      />
      <Checkbox
        label="Require for all customers"
        hint="Otherwise each organization decides. A customer's own single sign-on is exempt."
        disabled={disabled}
        {...bind("required_for_members")}
      />
    </Form>
  );
}
