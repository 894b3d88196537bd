/** `Form` has this attribute from a change of a field until it is sent. Its value is `draft` if it saves something. */
export const EDITED = "data-edited";

/** What the user would lose. A secret is one that is shown only once. */
export type Loss = "draft" | "secret";

export function lossIn(part: ParentNode | null): Loss | undefined {
  if (part?.querySelector("[data-shown-once]")) return "secret";
  return part?.querySelector(`[${EDITED}=draft]`) ? "draft" : undefined;
}

/** Whether the page has anything that its address would not bring back. */
export function hasWorkInProgress(): boolean {
  return document.querySelector(`[${EDITED}], [data-shown-once], dialog form`) !== null;
}
