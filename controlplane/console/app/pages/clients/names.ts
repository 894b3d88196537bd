import { visible } from "../../format/text";
import { filterLevels } from "../../parts/mqtt/topics";

/** What confirms a deletion: the client identifier, or `otherwise` if it has characters that nobody can see. */
export function nameToType(clientId: string, otherwise: string): string {
  return visible(clientId).trim() === clientId ? clientId : otherwise;
}

/** A topic that matches a subscription's filter. Each wildcard is replaced by the level `test`. */
export function topicMatching(filter: string): string {
  return filterLevels(filter)
    .map((level) => (level === "+" || level === "#" ? "test" : level))
    .join("/");
}
