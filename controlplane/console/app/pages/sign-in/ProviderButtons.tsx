import type { ReactNode } from "react";
import type { OfferedProvider, OidcRedirect, Result } from "tessera-sdk";
import { useWrite } from "../../api/write";
import { visible } from "../../format/text";
import { keepNext } from "../../parts/people/next";
import { Button } from "../../ui/Button";
import { FailureNotice } from "./Entrance";

interface Props {
  providers: readonly OfferedProvider[];
  /** Where the user goes after the sign-in. */
  next?: string;
  /** The name of the organization, if this turns out to be a sign-up. */
  organization?: string;
}

export function ProviderButtons({ providers, ...others }: Props): ReactNode {
  return (
    <div className="flex flex-col gap-2">
      {providers.map((provider) => (
        <ProviderButton key={provider.name} provider={provider} {...others} />
      ))}
    </div>
  );
}

function ProviderButton(props: Omit<Props, "providers"> & { provider: OfferedProvider }): ReactNode {
  const { provider, next, organization } = props;
  const begin = useWrite({
    send: (api) => api.beginOidcSignIn({ provider: provider.name, organization }),
    onDone: (redirect) => leaveFor(redirect, next),
    changesNothing: true,
  });
  return (
    <>
      <Button isBusy={begin.isPending} onClick={() => begin.mutate()}>
        <span className="truncate">Continue with {visible(provider.display_name)}</span>
      </Button>
      {begin.error && <FailureNotice error={begin.error} />}
    </>
  );
}

export function leaveFor({ data }: Result<OidcRedirect>, next: string | undefined): void {
  keepNext(next);
  location.assign(data.authorization_url);
}

export function Or(): ReactNode {
  return (
    <p className="flex items-center gap-3 text-muted text-xs before:grow before:border-t after:grow after:border-t">
      or
    </p>
  );
}
