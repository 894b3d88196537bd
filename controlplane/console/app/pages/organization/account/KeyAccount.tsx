import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { Whoami } from "tessera-sdk";
import { visible } from "../../../format/text";
import { ScopeList } from "../../../parts/scopes/ScopeList";
import { titleOfKeyRole } from "../../../parts/scopes/scopes";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts } from "../../../ui/Facts";
import { Card, Page, Section } from "../../../ui/Page";
import { Time } from "../../../ui/Time";

/** Stands in the place of an account if the console is used with an API key. */
export function KeyAccount({ apiKey }: { apiKey: Whoami }): ReactNode {
  return (
    <Page title="Account" description="You are signed in with an API key. Reloading or closing this tab signs you out.">
      <div className="flex max-w-3xl flex-col gap-8">
        <Card>
          <Facts>
            <Fact name="Name">{visible(apiKey.name)}</Fact>
            <Fact name="Belongs to">
              <Owner apiKey={apiKey} />
            </Fact>
            <Fact name="Role">{titleOfKeyRole(apiKey.role)}</Fact>
            <Fact name="Expires">
              <Time at={apiKey.expires_at} />
            </Fact>
            <Fact name="ID">
              <Copyable text={apiKey.api_key} />
            </Fact>
          </Facts>
        </Card>
        <Section title="Permissions">
          <ScopeList scopes={apiKey.scopes} />
        </Section>
      </div>
    </Page>
  );
}

function Owner({ apiKey: { tenant, organization } }: { apiKey: Whoami }): ReactNode {
  const owner = tenant ?? organization;
  return (
    <Link to="/" className="link">
      {owner ? `The ${tenant ? "tenant" : "organization"} ${owner.slug}` : "The platform"}
    </Link>
  );
}
