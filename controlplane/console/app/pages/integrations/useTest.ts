import { useTenant } from "../../api/context";
import { useWrite } from "../../api/write";
import type { Test } from "../../parts/integrations/TestResult";

export function useTest(name: string): Test {
  const tenant = useTenant();
  return useWrite({ send: async (api) => (await api.testIntegration(tenant.id, name)).data });
}
