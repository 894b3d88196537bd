/** What stands before the filter of a shared subscription. */
const SHARED = /^\$(?:o?share\/[^/]+|queue)\//;

export function isShared(filter: string): boolean {
  return SHARED.test(filter);
}

export function hasWildcard(text: string): boolean {
  return /[+#]/.test(text);
}

/** Why no message can have this topic, or `undefined` if one can. */
export function topicFault(topic: string): string | undefined {
  if (topic === "") return "Enter a topic.";
  return hasWildcard(topic) ? "Wildcards (+ and #) are allowed only in topic filters." : undefined;
}

/** Why this is no topic filter, or `undefined` if it is one. */
export function filterFault(filter: string): string | undefined {
  if (filter === "") return "Enter a topic filter.";
  const isValid = filter
    .split("/")
    .every((level, index, all) => !hasWildcard(level) || level === "+" || (level === "#" && index === all.length - 1));
  return isValid ? undefined : "+ and # must each fill a whole level, and # must come last.";
}

/** The levels that a subscription compares with those of a topic. */
export function filterLevels(filter: string): string[] {
  return filter.replace(SHARED, "").split("/");
}

/** Whether a filter matches a topic. Both are given as levels, so that a caller splits each only once. */
export function matches(filter: readonly string[], topic: readonly string[]): boolean {
  if (topic[0]?.startsWith("$") && filter[0] !== topic[0]) return false;
  for (const [index, level] of filter.entries()) {
    if (level === "#") return true;
    if (index >= topic.length || (level !== "+" && level !== topic[index])) return false;
  }
  return filter.length === topic.length;
}

/** The topics on the way to one, and itself: `a`, `a/b` and `a/b/c` for `a/b/c`. */
export function wayTo(topic: string): string[] {
  return topic.split("/").map((_level, index, levels) => levels.slice(0, index + 1).join("/"));
}
