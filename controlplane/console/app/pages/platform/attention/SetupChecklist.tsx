import type { ReactNode } from "react";
import type { Endpoint, SignInOptions, Tessera } from "tessera-sdk";
import { unlessMissing } from "../../../api/failure";
import { useRead } from "../../../api/read";
import { webSocketEndpoints } from "../../../parts/mqtt/connect";
import { useSignInOptions } from "../../../parts/people/signInOptions";
import { Badge } from "../../../ui/Badge";
import { Section } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";

interface Step {
  title: string;
  isDone: boolean;
  advice: string;
}

/** The API shows the addresses for devices only for a tenant. Without any tenant, this gives `null`. */
async function readEndpoints(api: Tessera, signal: AbortSignal): Promise<Endpoint[] | null> {
  const [tenant] = (await api.listTenants({ limit: 1, signal }).page()).data;
  return tenant ? ((await unlessMissing(api.getEndpoints(tenant.id, { signal })))?.data.data ?? null) : null;
}

function addressSteps(endpoints: readonly Endpoint[] | null): Step[] {
  if (!endpoints)
    return [
      {
        title: "First tenant",
        isDone: false,
        advice: "Create a tenant. The broker's addresses are then checked here.",
      },
    ];
  return [
    {
      title: "Broker address",
      isDone: endpoints.length > 0,
      advice:
        "Customers cannot see where their devices connect. Start the control plane with `--device-url mqtts://HOST:8883`.",
    },
    {
      title: "WebSocket address",
      isDone: webSocketEndpoints(endpoints).length > 0,
      advice: "The console cannot connect to the broker. Add `--device-url wss://HOST:8084`.",
    },
  ];
}

function signInSteps({ public_url, mail }: SignInOptions): Step[] {
  return [
    { title: "Public URL", isDone: Boolean(public_url), advice: "Only API keys can sign in. Set `--public-url`." },
    {
      title: "Email (optional)",
      isDone: mail,
      advice: "Invitations and password resets are not emailed. Set `--smtp-url`.",
    },
  ];
}

function workerStep(isDone: boolean): Step {
  const advice = "No worker is running, so customers' integrations deliver nothing. Start `tessera integrate`.";
  return { title: "Integration worker", isDone, advice };
}

/** What the operator has yet to configure. It goes away when all is done. */
export function SetupChecklist(): ReactNode {
  const endpoints = useRead(["getEndpoints", "of any tenant"], readEndpoints).data;
  const options = useSignInOptions().data;
  const workers = useRead(["listIntegrationWorkers"], (api, signal) =>
    api.listIntegrationWorkers({ limit: 1, signal }).page(),
  ).data;
  const steps = [
    ...(endpoints === undefined ? [] : addressSteps(endpoints)),
    ...(options ? signInSteps(options) : []),
    ...(workers ? [workerStep(workers.data.length > 0)] : []),
  ];
  if (steps.every(({ isDone }) => isDone)) return null;
  return (
    <Section title="Finish setup">
      <ul aria-label="Setup" className="divide-y rounded-lg border">
        {steps.map(({ title, isDone, advice }) => (
          <li key={title} className="flex items-start justify-between gap-4 px-4 py-2.5">
            <div className="min-w-0">
              <p className="font-medium">{title}</p>
              {!isDone && (
                <p className="text-muted">
                  <Prose text={advice} />
                </p>
              )}
            </div>
            <span className="shrink-0">
              <Badge tone={isDone ? "good" : "warn"}>{isDone ? "Done" : "To do"}</Badge>
            </span>
          </li>
        ))}
      </ul>
    </Section>
  );
}
