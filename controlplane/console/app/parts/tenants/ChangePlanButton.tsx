import { type ReactNode, useState } from "react";
import type { Plan, Tenant, Versioned } from "tessera-sdk";
import { platformScopes } from "../../api/caller";
import { APPLIED } from "../../api/client";
import { useCaller, useHasScope, useTenant } from "../../api/context";
import { InvalidField } from "../../api/failure";
import { type Read, useRead } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { Button } from "../../ui/Button";
import { Form } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { PlanField } from "./fields";
import { PlanConsequences } from "./PlanConsequences";
import { monthlyPriceOf, usagePricesOf } from "./plans";

const SCOPE = "plans:assign";
/** A prorated amount changes with time. */
const PREVIEW_REFRESH_MS = 60_000;

interface Props {
  onChanged?: (written: Versioned<Tenant>) => void;
}

/** Opens the form that gives the page's tenant another plan. Those who may not do that see nothing. */
export function ChangePlanButton({ onChanged }: Props): ReactNode {
  const [edited, setEdited] = useSearchParam("edit");
  if (!useHasScope(SCOPE)) return null;
  return (
    <>
      <Button onClick={() => setEdited("plan")}>Change plan</Button>
      {edited === "plan" && <ChangePlanPanel onChanged={onChanged} onClose={() => setEdited(undefined)} />}
    </>
  );
}

interface Offer {
  tenant: Versioned<Tenant>;
  /** The tenant's own version may have other prices than the newest. */
  current: Pick<Plan, "prices">;
  /** The other plans, the cheapest first. */
  plans: readonly Plan[];
}

function useOffer(): Read<Offer> {
  const { id } = useTenant();
  const isOperator = platformScopes(useCaller()).includes(SCOPE);
  return useRead(
    ["planOffer", id],
    async (api, signal) => {
      const tenant = await api.getTenant(id, { signal });
      const { plan, organization } = tenant.data;
      const [all, current, limits] = await Promise.all([
        api.listPlans({ signal }).toArray(),
        api.previewPlanChange(id, plan, { signal }),
        organization && !isOperator ? api.getOrganizationLimits(organization, { signal }) : undefined,
      ]);
      const plans = all
        .filter(({ slug }) => slug !== plan && (limits?.data.plans.includes(slug) ?? true))
        .toSorted((one, other) => (one.prices?.base ?? 0) - (other.prices?.base ?? 0));
      return { tenant, current: current.data, plans };
    },
    { isKept: false },
  );
}

type PanelProps = Props & { onClose: () => void };

function ChangePlanPanel(props: PanelProps): ReactNode {
  return (
    <Panel title="Change plan" onClose={props.onClose}>
      <Loaded read={useOffer()} skeleton={<Skeleton className="h-72" />}>
        {(offer) => (
          <>
            <div>
              <p className="font-medium">Current plan: {offer.tenant.data.plan}</p>
              {[monthlyPriceOf(offer.current), ...usagePricesOf(offer.current)].map((line) => (
                <p key={line} className="text-muted text-xs">
                  {line}
                </p>
              ))}
            </div>
            {offer.plans.length > 0 ? (
              <ChangePlanForm {...props} {...offer} />
            ) : (
              <Notice>No other plan is available to your organization. Contact support for more options.</Notice>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function ChangePlanForm({ tenant, plans, onChanged, onClose }: PanelProps & Offer): ReactNode {
  const { id } = tenant.data;
  const [ifMatch] = useState(tenant.etag);
  const [plan, setPlan] = useState("");
  const [acceptedPlan, setAcceptedPlan] = useState<string>();
  const preview = useRead(
    ["previewPlanChange", id, plan],
    async (api, signal) => (await api.previewPlanChange(id, plan, { signal })).data,
    { enabled: plan !== "", isKept: false, refreshMs: PREVIEW_REFRESH_MS },
  );
  const check = async (): Promise<void> => {
    if (plan === "") throw new InvalidField("/plan", "Choose a plan.");
    // Usage may have grown since the preview was shown.
    const { data } = await preview.refetch({ throwOnError: true, cancelRefetch: false });
    if (data?.lowered_quotas.some((quota) => quota.would_exceed) && acceptedPlan !== plan) {
      throw new InvalidField("/accepted", "Confirm that you accept the lower limits.");
    }
  };
  return (
    <Form
      submit="Confirm change"
      check={check}
      send={(api) => api.patchTenant(id, { plan }, { ...APPLIED, ifMatch })}
      done={`Plan changed to ${plan}.`}
      onDone={(written) => {
        onChanged?.(written);
        onClose();
      }}
      onCancel={onClose}
    >
      <PlanField label="New plan" plans={plans} pointer="/plan" value={plan} onChange={setPlan} />
      {plan !== "" && (
        <Loaded read={preview} skeleton={<Skeleton className="h-16" />}>
          {(shown) => <PlanConsequences preview={shown} />}
        </Loaded>
      )}
      {preview.data?.lowered_quotas.some((quota) => quota.would_exceed) && (
        <Checkbox
          label="I understand that devices may be refused or slowed down"
          pointer="/accepted"
          value={acceptedPlan === plan}
          onChange={(isAccepted) => setAcceptedPlan(isAccepted ? plan : undefined)}
        />
      )}
    </Form>
  );
}
