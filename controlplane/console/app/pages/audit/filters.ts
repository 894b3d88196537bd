/** The filters of a log, as they are in the address. `from` and `to` are days in the browser's time zone. */
export type Filters = Partial<
  Record<"tenant" | "actor" | "operation" | "resource" | "from" | "to", string | undefined>
>;

export const NO_FILTERS: Filters = {
  tenant: undefined,
  actor: undefined,
  operation: undefined,
  resource: undefined,
  from: undefined,
  to: undefined,
};

/** The filters as the API takes them. The day `to` is included. */
export function queryOf({ tenant, actor, operation, resource, from, to }: Filters): Filters {
  return {
    tenant: tenant?.trim() || undefined,
    actor: actor || undefined,
    operation: operation || undefined,
    resource: resource || undefined,
    from: midnightOf(from, 0),
    to: midnightOf(to, 1),
  };
}

function midnightOf(day: string | undefined, daysLater: number): string | undefined {
  // While a year is being typed, the input reports years such as 0002.
  if (!day || !/^[2-8]\d{3}-\d\d-\d\d$/.test(day)) return undefined;
  const midnight = new Date(`${day}T00:00`);
  midnight.setDate(midnight.getDate() + daysLater);
  return Number.isNaN(midnight.getTime()) ? undefined : midnight.toISOString();
}
