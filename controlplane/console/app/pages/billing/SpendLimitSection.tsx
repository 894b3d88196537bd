import type { ReactNode } from "react";
import type { Invoice, SpendLimit, Versioned } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { unlessMissing } from "../../api/failure";
import { type Read, useRead } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { Money } from "../../parts/money/Money";
import { Badge } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Meter } from "../../ui/Meter";
import { Card, Section } from "../../ui/Page";
import { type Billed, REFRESH_MS } from "./billed";
import { SpendLimitDialog } from "./SpendLimitDialog";

const SCOPE = "billing:write";

/** Gives `null` if there is no spend limit. */
export function useSpendLimit(billed: Billed): Read<Versioned<SpendLimit> | null> {
  return useRead(["getSpendLimit", billed.id], (api, signal) => unlessMissing(billed.getSpendLimit(api, { signal })), {
    refreshMs: REFRESH_MS,
  });
}

export function SpendLimitSection({ billed, invoice }: { billed: Billed; invoice: Invoice }): ReactNode {
  const read = useSpendLimit(billed);
  const [edited, setEdited] = useSearchParam("edit");
  const isEdited = useHasScope(SCOPE) && edited === "spend-limit";
  return (
    <Section title="Spend limit">
      <Loaded read={read} skeleton={<Skeleton className="h-16.5" />}>
        {(limit) => (
          <Card className="flex flex-wrap items-center gap-x-8 gap-y-3">
            <div className="flex min-w-0 grow basis-72 flex-col gap-2">
              {limit ? (
                <Spending billed={billed} limit={limit.data} />
              ) : (
                <p className="text-muted">
                  No spend limit. Set one to get alerts or stop devices when usage charges reach your budget.
                </p>
              )}
            </div>
            <div className="flex gap-2">
              <Button needs={SCOPE} onClick={() => setEdited("spend-limit")}>
                {limit ? "Change limit" : "Set spend limit"}
              </Button>
              {limit && <RemoveButton billed={billed} etag={limit.etag} />}
            </div>
            {isEdited && <SpendLimitDialog {...{ billed, invoice, limit }} onClose={() => setEdited(undefined)} />}
          </Card>
        )}
      </Loaded>
    </Section>
  );
}

function Spending({ billed, limit }: { billed: Billed; limit: SpendLimit }): ReactNode {
  const { amount, spent, reached, action, cap, currency } = limit;
  const suspended = billed.kind === "tenant" ? "the tenant is suspended" : "all tenants are suspended";
  return (
    <>
      <div className="flex flex-wrap items-center gap-2">
        <p>
          <span className="font-medium">
            <Money amount={spent} currency={currency} />
          </span>{" "}
          of <Money amount={amount} currency={currency} /> for usage this month
        </p>
        {reached && <Badge tone="bad">Reached</Badge>}
      </div>
      <Meter share={reached ? 1 : spent / (amount || 1)} />
      <p className="text-muted text-xs">
        {action === "stop" ? (
          <>
            At the limit, {suspended} until it is raised or the month ends. This month's usage costs at most{" "}
            <Money amount={cap ?? amount} currency={currency} />, plus any included usage that a downgrade takes back.
          </>
        ) : (
          "Owners are notified at 50%, 80% and 100%. Devices stay connected, and all usage is charged."
        )}
      </p>
    </>
  );
}

function RemoveButton({ billed, etag }: { billed: Billed; etag: string }): ReactNode {
  return (
    <ConfirmButton
      label="Remove"
      title="Remove spend limit?"
      needs={SCOPE}
      send={(api) => billed.deleteSpendLimit(api, etag)}
      done="Spend limit removed."
    >
      Devices stopped by this limit can reconnect. All of this month's usage will be charged, including any waived
      amount.
    </ConfirmButton>
  );
}
