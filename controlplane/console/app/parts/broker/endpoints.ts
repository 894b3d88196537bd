import type { Endpoint } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { type Read, useRead } from "../../api/read";

/** Where the devices of the page's tenant connect. */
export function useEndpoints(): Read<Endpoint[]> {
  const { id } = useTenant();
  return useRead(
    ["getEndpoints", id, "as array"],
    async (api, signal) => (await api.getEndpoints(id, { signal })).data.data,
  );
}
