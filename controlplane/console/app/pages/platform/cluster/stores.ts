import { titleOf } from "../../../format/text";

const TITLES: ReadonlyMap<string, string> = new Map([
  ["dist", "Routes"],
  ["inbox", "Sessions"],
  ["retain", "Retained messages"],
]);

/** What a store holds, or what a node with the role of that name does. */
export function titleOfStore(store: string): string {
  return TITLES.get(store) ?? titleOf(store);
}
