import type { ReactNode } from "react";
import type { Credential, CredentialWithSecret } from "tessera-sdk";
import { DropNotices } from "../../parts/drops/DropNotices";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { BrowserLog, TryButton } from "./BrowserLog";
import type { BrowserDevice } from "./browserDevice";
import { Connection, Refusal } from "./Connection";
import { DeviceCode } from "./DeviceCode";
import { Exchange } from "./Exchange";
import { NextSteps } from "./NextSteps";
import { useDenials, useProgress, useTracedMessage } from "./progress";
import { STEP_TITLES, Step, Steps } from "./Step";

interface Props {
  credential: Credential;
  /** It is known only until the page is left. */
  secret: string | undefined;
  browser: BrowserDevice;
  onSecret: (credential: CredentialWithSecret) => void;
}

/** The steps of a device that has its credential. */
export function DeviceSteps({ credential, secret, browser, onSecret }: Props): ReactNode {
  const name = credential.username;
  const read = useProgress(credential);
  const { client, hello } = read.data ?? {};
  const traced = useTracedMessage(client?.online && !hello ? client.client_id : undefined);
  const message = hello ?? traced;
  const hasConnected = Boolean(client ?? message ?? credential.last_used_at);
  const denials = useDenials(credential, client, hello);
  const hasExchanged = message !== undefined && denials.length === 0;
  const isPlayed = browser.run?.isActive ?? false;
  return (
    <>
      <Steps>
        <Step number={1} title={STEP_TITLES.create} state="done">
          <DeviceCode {...{ credential, secret, onSecret }} isFolded={browser.run !== undefined || !secret} />
        </Step>
        <Step number={2} title={STEP_TITLES.connect} state={hasConnected ? "done" : "current"}>
          <Loaded read={read} skeleton={<Skeleton className="h-16" />}>
            {({ refusal, nodesMissing }) => (
              <>
                <Connection {...{ name, client, hasConnected, nodesMissing, isPlayed }} />
                {refusal && <Refusal attempt={refusal} {...{ credential, onSecret }} />}
              </>
            )}
          </Loaded>
          {browser.run && <BrowserLog run={browser.run} onStop={browser.stop} />}
          {read.data && !client?.online && !isPlayed && <TryButton {...{ credential, secret }} onPlay={browser.play} />}
        </Step>
        <Step number={3} title={STEP_TITLES.message} state={hasExchanged ? "done" : hasConnected ? "current" : "later"}>
          <DropNotices drops={denials} />
          <Exchange {...{ name, client, message, hasConnected }} />
        </Step>
      </Steps>
      {message && <NextSteps name={name} />}
    </>
  );
}
