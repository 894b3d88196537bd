import type { ReadOptions } from "../../api/read";

/** How a result with the health of tenants is read. That of an earlier visit is not shown, since it may hide an outage. */
export const HEALTH_READ: ReadOptions = { refreshMs: 10_000, isKept: false };
