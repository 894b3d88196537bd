import type { ErrorComponentProps } from "@tanstack/react-router";
import { Bug, Signpost } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { useCallerRead } from "../api/caller";
import { describeFailure, isRequirementUnmet } from "../api/failure";
import type { Read } from "../api/read";
import { UnmetRequirements } from "../parts/people/UnmetRequirements";
import { Button, ButtonLink } from "../ui/Button";
import { Empty } from "../ui/Empty";
import { Failed } from "../ui/Loaded";
import { Logo } from "../ui/Logo";
import { Page, useDocumentTitle } from "../ui/Page";

function HomeLink(): ReactNode {
  return <ButtonLink link={{ to: "/" }}>Go to home page</ButtonLink>;
}

/** Fills the screen if the caller, the tenant or the organization of a page cannot be read. */
export function FailedScreen({ read }: { read: Read<unknown> }): ReactNode {
  const { title, kind } = describeFailure(read.error);
  useDocumentTitle(title);
  return (
    <main className="flex min-h-dvh flex-col items-center bg-canvas pt-[18vh]">
      <h1>
        <Logo />
      </h1>
      {isRequirementUnmet(read.error) ? <Withheld /> : <Failed error={read.error} onRetry={read.refetch} />}
      {kind !== "failed" && <HomeLink />}
    </main>
  );
}

/** The requirement may be newer than what was read of the caller. */
function Withheld(): ReactNode {
  const { refetch } = useCallerRead();
  useEffect(() => void refetch(), [refetch]);
  return <UnmetRequirements className="w-full max-w-2xl px-4 py-8" />;
}

export function NotFound(): ReactNode {
  return (
    <Page title="Page not found">
      <Empty icon={Signpost} title="This page does not exist" action={<HomeLink />}>
        Check the URL and try again.
      </Empty>
    </Page>
  );
}

/** After an upgrade of the server, a tab that is still open cannot load further pages. Reloading mends that too. */
export function Crashed({ error }: ErrorComponentProps): ReactNode {
  return (
    <Page title="This page could not be shown">
      <Empty icon={Bug} title="Reload the console" action={<Button onClick={() => location.reload()}>Reload</Button>}>
        The server may have been upgraded. If this happens again, report this text: {describeFailure(error).detail}
      </Empty>
    </Page>
  );
}
