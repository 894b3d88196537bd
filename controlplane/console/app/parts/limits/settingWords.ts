import { titleOf } from "../../format/text";

/** The settings that most customers look for, in the order in which they are shown. The others are folded. */
export const KEY_SETTINGS: readonly string[] = [
  "event_log",
  "queue_overflow",
  "over_rate",
  "protocol_versions",
  "maximum_qos",
  "shared_subscription_strategy",
];

interface Words {
  title: string;
  values?: Readonly<Record<string, string>>;
}

const AVAILABILITY = { yes: "Allowed", no: "Not allowed" };

const WORDS: Readonly<Record<string, Words>> = {
  integration_qos0: {
    title: "QoS 0 messages for integrations",
    values: { queue: "Keep in the backlog", live: "Deliver only while connected" },
  },
  max_inflight: { title: "Maximum in-flight deliveries" },
  over_rate: { title: "When rate-limited", values: { wait: "Slow down" } },
  protocol_versions: {
    title: "Protocol versions",
    values: { only_3: "MQTT 3.1 and 3.1.1", from_3_1_1: "MQTT 3.1.1 and 5", only_5: "MQTT 5 only" },
  },
  queue_overflow: { title: "When a queue is full" },
  retain_available: { title: "Retained messages", values: AVAILABILITY },
  session_handover: {
    title: "Session takeover",
    values: {
      same_login: "Same login only",
      credentials_and_authorities: "Credentials and CAs",
      all_logins: "Any method",
    },
  },
  shared_subscriptions_available: { title: "Shared subscriptions", values: AVAILABILITY },
  subscription_ids_available: { title: "Subscription identifiers", values: AVAILABILITY },
  wide_subscriptions: { title: "Partly allowed subscriptions", values: { filter: "Deliver allowed topics only" } },
  wildcard_subscriptions_available: { title: "Wildcard subscriptions", values: AVAILABILITY },
};

export function titleOfSetting(name: string): string {
  return WORDS[name]?.title ?? titleOf(name);
}

export function titleOfValue(setting: string, value: string): string {
  return WORDS[setting]?.values?.[value] ?? titleOf(value);
}

/** Parts a description into what everybody reads, and the sentences that have reason codes. */
export function splitDescription(description: string): { summary: string; protocol: string } {
  const sentences = description.replaceAll("\n", " ").split(/(?<=\.) /);
  const hasCode = (sentence: string): boolean => /\b0x[\dA-F]{2}\b/.test(sentence);
  return {
    summary: sentences.filter((sentence) => !hasCode(sentence)).join(" "),
    protocol: sentences.filter(hasCode).join(" "),
  };
}
