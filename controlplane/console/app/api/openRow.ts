import { useState } from "react";
import { useSearchParam } from "./search";

export interface OpenRow<T> {
  /** The address names a row. */
  isNamed: boolean;
  row: T | undefined;
  close: () => void;
}

/**
 * The row whose key is in the parameter `param`, for rows that the API cannot read one by one. It stays while its panel
 * is open, also if newer rows push it out of `rows`.
 */
export function useOpenRow<T>(param: string, rows: readonly T[], keyOf: (row: T) => string): OpenRow<T> {
  const [key, setKey] = useSearchParam(param);
  const [held, setHeld] = useState<T>();
  const row = held !== undefined && keyOf(held) === key ? held : rows.find((one) => keyOf(one) === key);
  if (row !== held) setHeld(row);
  return { isNamed: key !== undefined, row, close: () => setKey(undefined) };
}
