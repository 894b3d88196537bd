import { InvalidField } from "../../api/failure";
import { parseMoney } from "../../parts/money/millionths";

/** The millionths in the field that has this pointer. */
export function moneyIn(text: string, pointer: string): number {
  const millionths = parseMoney(text);
  if (millionths !== undefined) return millionths;
  throw new InvalidField(pointer, "Enter an amount such as 12.50, with a dot and at most six decimals.");
}
