import type { Labels, Policy, PolicyAction } from "tessera-sdk";
import { helloTopic } from "./firstDevice";
import { exampleValue, variableOf } from "./variables";

/** A topic for which a statement allows `action` to a device whose client identifier is its user name. */
export function exampleTopic(
  policy: Policy | null | undefined,
  action: PolicyAction,
  username: string,
  labels: Labels = {},
): string | undefined {
  if (!policy) return /[/+#]/.test(username) ? "hello" : helloTopic(username);
  const statement = policy.statements.find(({ effect, actions }) => effect === "allow" && actions.includes(action));
  const fill = (level: string): string => {
    if (level === "{username}" || level === "{client_id}") return username;
    const variable = variableOf(level);
    if (variable) {
      const isKnown = variable.source === "label" && Object.hasOwn(labels, variable.name);
      return (isKnown && labels[variable.name]) || exampleValue(variable);
    }
    return level === "+" || level === "#" ? "hello" : level;
  };
  return statement?.topics?.[0]?.split("/").map(fill).join("/");
}
