import { InvalidField } from "../../api/failure";
import { hasAmbiguousDot } from "../../format/numbers";
import { parseMoney } from "../../parts/money/millionths";

/** The millionths in the field that has this pointer. */
export function moneyIn(text: string, pointer: string): number {
  const millionths = parseMoney(text);
  if (millionths !== undefined) return millionths;
  if (hasAmbiguousDot(text) && parseMoney(`${text.trim()}0`) !== undefined) {
    const typed = text.trim();
    throw new InvalidField(
      pointer,
      `This amount is ambiguous. Enter ${typed.replace(".", "")}, or ${typed}0 if the dot is a decimal point.`,
    );
  }
  throw new InvalidField(pointer, "Enter an amount such as 12.50, with a dot and at most six decimals.");
}
