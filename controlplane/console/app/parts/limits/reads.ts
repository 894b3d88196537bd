import type { Plan, Quotas, Versioned } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type Read, type ReadOptions, useRead } from "../../api/read";

/** The limits of the page's tenant, with its usage and the version of its plan. */
export function useQuotas(options?: ReadOptions): Read<Versioned<Quotas>> {
  const { id } = useTenant();
  return useRead(["getQuotas", id, "versioned"], (api, signal) => api.getQuotas(id, { signal }), options);
}

/** The newest version of each plan. Only the operator adds plans, so there are few. */
export function usePlans(options?: ReadOptions): Read<Plan[]> {
  return useRead(["listPlans", "as array"], (api, signal) => api.listPlans({ signal }).toArray(), options);
}

/** The versions of a plan with their prices, the newest first. Only the platform may read them. */
export function usePlanVersions(plan: string): Read<Plan[]> {
  return useRead(["listPlanVersions", plan], async (api, signal) =>
    (await api.listPlanVersions(plan, { signal }).toArray()).reverse(),
  );
}
