interface DropKind {
  kind: string;
  title: string;
  notice: string;
  /** Stands before the client. */
  preposition: string;
}

export const DROP_KINDS: readonly DropKind[] = [
  { kind: "publish", title: "Publish denied", notice: "Publishes were denied", preposition: "from" },
  { kind: "subscribe", title: "Subscription denied", notice: "Subscriptions were denied", preposition: "from" },
  { kind: "delivery", title: "Message dropped", notice: "Messages were dropped", preposition: "for" },
];
