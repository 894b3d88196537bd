import type { ReactNode } from "react";
import type { SingleSignOn } from "tessera-sdk";
import { platformScopes } from "../../api/caller";
import { useCaller, useOrganization } from "../../api/context";
import { useRead } from "../../api/read";
import { visible } from "../../format/text";
import { SingleSignOnButton } from "../../parts/people/UnmetRequirements";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Section } from "../../ui/Page";
import { OWNER_SCOPE } from "./rights";

export function SingleSignOnSection(): ReactNode {
  const { id } = useOrganization();
  const read = useRead(["getSingleSignOn", id], (api, signal) => api.getSingleSignOn(id, { signal }));
  const settings = read.data?.data;
  const canChange = settings && (settings.required || settings.providers.length > 0);
  return (
    <Section
      title="Single sign-on"
      description="Members sign in through your company's identity provider."
      actions={canChange && <RequireButton isRequired={settings.required} />}
    >
      <Card>
        <Loaded read={read} skeleton={<Skeleton className="h-20" />}>
          {({ data }) => <Providers settings={data} />}
        </Loaded>
      </Card>
    </Section>
  );
}

function Providers({ settings: { required, providers } }: { settings: SingleSignOn }): ReactNode {
  const caller = useCaller();
  // Staff have no account at a customer's provider.
  const canTest = caller.kind === "user" && platformScopes(caller).length === 0;
  if (providers.length === 0) {
    return <p className="text-muted">No identity provider is connected. Contact support to connect one.</p>;
  }
  return (
    <Facts>
      <Fact name="Required for">{required ? "All members" : "Members who joined through the provider"}</Fact>
      {providers.map(({ name, display_name }) => (
        <Fact key={name} name={visible(display_name)}>
          <div className="flex flex-col items-start gap-2">
            <Copyable text={`${location.origin}/console/login?provider=${name}`} wraps />
            {canTest && <SingleSignOnButton provider={name}>Test sign-in</SingleSignOnButton>}
          </div>
        </Fact>
      ))}
    </Facts>
  );
}

function RequireButton({ isRequired }: { isRequired: boolean }): ReactNode {
  const { id } = useOrganization();
  return (
    <ConfirmButton
      label={isRequired ? "Make optional" : "Require single sign-on"}
      title={isRequired ? "Make single sign-on optional?" : "Require single sign-on?"}
      variant="secondary"
      needs={OWNER_SCOPE}
      send={(api) => api.putSingleSignOn(id, { required: !isRequired })}
      done={isRequired ? "Single sign-on is optional." : "Single sign-on is required."}
    >
      {isRequired ? (
        <p>Invited members can use a password again. Members who joined through the provider still need it.</p>
      ) : (
        <>
          <p>Members lose access until they sign in through the provider. API keys keep working.</p>
          <p>If you signed in another way, choose Test sign-in first.</p>
        </>
      )}
    </ConfirmButton>
  );
}
