import { KeyRound, Plug, Unplug } from "lucide-react";
import type { ReactNode } from "react";
import type { Endpoint } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { describeFailure } from "../../api/failure";
import { useSearchParam } from "../../api/search";
import { useStore } from "../../api/store";
import { formatTimeOfDay } from "../../format/time";
import { MqttRefusal } from "../../parts/mqtt/reasons";
import { Status } from "../../ui/Badge";
import { Button, ButtonLink } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card, Toolbar } from "../../ui/Page";
import type { ConnectionState } from "./connection";
import { LoginDialog } from "./LoginDialog";
import { tokenIdentity } from "./logins";
import { WithEndpoints } from "./WithEndpoints";
import type { Workbench } from "./workbench";

export function ConnectionBar({ workbench }: { workbench: Workbench }): ReactNode {
  return <WithEndpoints>{(endpoints) => <Controls workbench={workbench} endpoints={endpoints} />}</WithEndpoints>;
}

function Controls({ workbench, endpoints }: { workbench: Workbench; endpoints: readonly Endpoint[] }): ReactNode {
  const tenant = useTenant();
  const { connection } = workbench;
  const state = useStore(connection.state);
  const mayUseTokens = useHasScope("tokens:write");
  const [login, setLogin] = useSearchParam("login");
  const isClosed = state.kind === "closed";
  const connect = (): void =>
    mayUseTokens ? connection.open(endpoints, tokenIdentity(tenant.id, "workbench")) : setLogin("");
  return (
    <div className="flex flex-col gap-3">
      <Card className="flex min-h-16 flex-wrap items-center gap-x-4 gap-y-3 py-2.5!">
        <div role="status" aria-label="Connection" className="flex min-w-0 grow basis-64 flex-col gap-0.5">
          <Summary state={state} mayUseTokens={mayUseTokens} />
        </div>
        <Toolbar>
          {isClosed && mayUseTokens && (
            <Button icon={KeyRound} onClick={() => setLogin("")}>
              Use device credentials
            </Button>
          )}
          <Button
            variant={isClosed ? "primary" : "secondary"}
            icon={isClosed ? Plug : Unplug}
            onClick={isClosed ? connect : () => workbench.disconnect()}
          >
            {isClosed ? "Connect" : "Disconnect"}
          </Button>
        </Toolbar>
      </Card>
      <Trouble state={state} />
      <LoginDialog
        isOpen={login !== undefined}
        onClose={() => setLogin(undefined)}
        onLogin={(identity) => connection.open(endpoints, identity)}
      />
    </div>
  );
}

const OPENING = { start: "Connecting", renewal: "Renewing token", loss: "Reconnecting" };
const REOPENED = { renewal: "Token renewed", loss: "Reconnected" };

function Summary({ state, mayUseTokens }: { state: ConnectionState; mayUseTokens: boolean }): ReactNode {
  if (state.kind === "closed") {
    return (
      <>
        <Status tone="neutral">Not connected</Status>
        <p className="text-muted text-xs">
          {mayUseTokens
            ? "No credential needed. The web client uses a temporary token that renews automatically."
            : "Your role cannot create tokens. Connect with a device's credentials."}
        </p>
      </>
    );
  }
  const { clientId, username } = state.identity;
  return (
    <>
      <div className="flex min-w-0 items-center gap-3">
        {state.kind === "open" ? (
          <Status tone="good">Connected</Status>
        ) : (
          <Status tone="warn">{OPENING[state.occasion]}</Status>
        )}
        <div className="min-w-0">
          <Copyable text={clientId} />
        </div>
      </div>
      <p className="text-muted text-xs wrap-anywhere">
        Authenticated{" "}
        {username === undefined ? (
          "with a token"
        ) : (
          <>
            as <Mono text={username} wraps />
          </>
        )}
        {state.kind === "open" && (
          <>
            {" "}
            at <Mono text={state.url} wraps />
          </>
        )}
        .
        {state.kind === "open" &&
          state.occasion !== "start" &&
          ` ${REOPENED[state.occasion]} at ${formatTimeOfDay(state.since)}, so messages from just before may be missing.`}
      </p>
    </>
  );
}

export function Trouble({ state }: { state: ConnectionState }): ReactNode {
  const { slug } = useTenant();
  if (state.kind === "open" || state.error === undefined) return null;
  const { title, detail, advice } = describeFailure(state.error);
  const text = advice ? `${title}. ${advice}` : detail;
  if (state.kind === "opening") return <Notice tone="warn">{text} Retrying automatically.</Notice>;
  const refusals = state.error instanceof MqttRefusal && !state.wasOpen && (
    <ButtonLink isSmall link={{ to: "/tenants/$tenant/refusals", params: { tenant: slug } }}>
      View refused connections
    </ButtonLink>
  );
  return (
    <Notice tone="bad" title={state.wasOpen ? "Connection closed" : "Could not connect"} action={refusals}>
      {text}
    </Notice>
  );
}
