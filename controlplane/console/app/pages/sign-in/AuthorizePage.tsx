import { Link } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import type { BrowserSignIn } from "tessera-sdk";
import { useCaller } from "../../api/context";
import { useRead } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { UnmetRequirements } from "../../parts/people/UnmetRequirements";
import { Fact, Facts } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { WriteButton } from "../../ui/WriteButton";
import { Address, Entrance, FailureNotice } from "./Entrance";

const OUTCOMES = {
  approved: {
    title: "Command line authorized",
    description: "You can close this page and return to your terminal.",
  },
  denied: { title: "Request denied", description: "No access was granted." },
};

type OnDecided = (outcome: keyof typeof OUTCOMES) => void;

/** Where a user approves the sign-in that the command line has begun. */
export function AuthorizePage(): ReactNode {
  const [code] = useSearchParam("code");
  const [outcome, setOutcome] = useState<keyof typeof OUTCOMES>();
  const footer = (
    <Link to="/account" className="link">
      Manage your sessions
    </Link>
  );
  if (outcome) return <Entrance {...OUTCOMES[outcome]} footer={footer} />;
  return (
    <Entrance title="Authorize the command line" footer={footer}>
      {code ? <Lookup code={code} onDecided={setOutcome} /> : <CodeForm />}
    </Entrance>
  );
}

function CodeForm(): ReactNode {
  const [, setCode] = useSearchParam("code");
  const [typed, setTyped] = useState("");
  return (
    <Form
      submit="Continue"
      send={(api) => api.getBrowserSignIn(typed.trim())}
      onDone={({ data }) => setCode(data.user_code)}
      isForBrowser
      changesNothing
    >
      <TextField
        label="Code from your terminal"
        placeholder="BCDF-GHJK"
        isMono
        autoFocus
        value={typed}
        onChange={setTyped}
      />
    </Form>
  );
}

function Lookup({ code, onDecided }: { code: string; onDecided: OnDecided }): ReactNode {
  const read = useRead(["getBrowserSignIn", code], (api, signal) => api.getBrowserSignIn(code, { signal }), {
    isKept: false,
  });
  if (read.isError) {
    return (
      <>
        <FailureNotice error={read.error} />
        <CodeForm />
      </>
    );
  }
  return read.data ? <Decision request={read.data.data} onDecided={onDecided} /> : <Skeleton className="h-72" />;
}

function Decision({ request, onDecided }: { request: BrowserSignIn; onDecided: OnDecided }): ReactNode {
  const { user_code: code, address, user_agent } = request;
  const caller = useCaller();
  return (
    <>
      <p className="text-muted">Check that this code matches the one in your terminal.</p>
      <p className="rounded-lg border bg-canvas py-3 text-center font-mono text-xl tracking-widest">{code}</p>
      <Facts>
        <Fact name="Account">{caller.kind === "user" && <Address email={caller.user.email} />}</Fact>
        <Fact name="IP address">
          <Mono text={address} wraps />
        </Fact>
        <Fact name="Application">
          <Mono text={user_agent} wraps />
        </Fact>
      </Facts>
      <UnmetRequirements />
      <Notice>It gets the same access as you. If someone else sent you this link or code, deny the request.</Notice>
      <div className="grid grid-cols-2 gap-2">
        <WriteButton changesNothing send={(api) => api.denyBrowserSignIn(code)} onDone={() => onDecided("denied")}>
          Deny
        </WriteButton>
        <WriteButton
          variant="primary"
          changesNothing
          send={(api) => api.approveBrowserSignIn(code)}
          onDone={() => onDecided("approved")}
        >
          Authorize
        </WriteButton>
      </div>
    </>
  );
}
