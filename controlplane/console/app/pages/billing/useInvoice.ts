import type { Invoice } from "tessera-sdk";
import { unlessMissing } from "../../api/failure";
import { type Read, useRead } from "../../api/read";
import { type Billed, PREVIEW_REFRESH_MS, REFRESH_MS } from "./billed";

export const RUNNING_MONTH = "current";

/** Gives `null` for a month without usage, and for a `plan` whose prices the caller may not know. */
export function useInvoice(billed: Billed, month: string, plan?: string, cursor?: string): Read<Invoice | null> {
  const refreshMs = billed.kind === "tenant" ? REFRESH_MS : PREVIEW_REFRESH_MS;
  return useRead(
    ["getInvoice", billed.id, month, { plan, cursor }],
    async (api, signal) => (await unlessMissing(billed.getInvoice(api, month, { plan, cursor, signal })))?.data ?? null,
    { refreshMs: month === RUNNING_MONTH ? refreshMs : undefined, keepsFormer: true },
  );
}
