import type { ReactNode } from "react";
import { type Currency, formatExactMoney, formatMoney } from "./millionths";

/** An amount in millionths. It is rounded, and the exact amount shows on hover. */
export function Money({ amount, currency }: { amount: number; currency: Currency }): ReactNode {
  return <span title={formatExactMoney(amount, currency)}>{formatMoney(amount, currency)}</span>;
}
