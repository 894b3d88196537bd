import type { SignInOptions } from "tessera-sdk";
import { type Read, useRead } from "../../api/read";

export function useSignInOptions(): Read<SignInOptions> {
  return useRead(["getSignInOptions"], async (api, signal) => (await api.getSignInOptions({ signal })).data);
}
