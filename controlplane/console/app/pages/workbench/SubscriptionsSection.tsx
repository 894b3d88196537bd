import { Plus, X } from "lucide-react";
import { type ReactNode, type SubmitEvent, useId, useState } from "react";
import { describeFailure } from "../../api/failure";
import { useStore } from "../../api/store";
import { formatCount } from "../../format/numbers";
import { visible } from "../../format/text";
import type { Qos } from "../../parts/message/message";
import { QosSelect } from "../../parts/message/QosSelect";
import { Button } from "../../ui/Button";
import { CONTROL, FieldNotes } from "../../ui/Field";
import { Mono } from "../../ui/Mono";
import { Section } from "../../ui/Page";
import type { Subscription } from "./subscriptions";
import type { Workbench } from "./workbench";

export function SubscriptionsSection({ workbench }: { workbench: Workbench }): ReactNode {
  return (
    <Section title="Subscriptions">
      <SubscribeForm workbench={workbench} />
      <SubscriptionList workbench={workbench} />
    </Section>
  );
}

function SubscribeForm({ workbench }: { workbench: Workbench }): ReactNode {
  const notes = useId();
  const [filter, setFilter] = useState(workbench.subscriptions.list.get().length === 0 ? "#" : "");
  const [qos, setQos] = useState<Qos>(0);
  const [fault, setFault] = useState<string>();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    setFault(undefined);
    setFilter("");
    workbench.subscribe({ filter, qos }).catch((error: unknown) => {
      setFault(describeFailure(error).detail);
      setFilter(filter);
    });
  };
  return (
    <form className="flex flex-col gap-1.5" onSubmit={submit}>
      <div className="flex gap-1.5">
        <input
          aria-label="Topic filter"
          aria-describedby={notes}
          aria-invalid={fault !== undefined}
          placeholder="Topic filter"
          spellCheck={false}
          autoCapitalize="off"
          className={`${CONTROL} mono h-8`}
          value={filter}
          onChange={(event) => setFilter(event.target.value)}
        />
        <QosSelect value={qos} onChange={setQos} />
        <Button type="submit" icon={Plus} aria-label="Subscribe" />
      </div>
      <FieldNotes id={notes} error={fault} hint="+ matches one level, # matches all remaining levels." />
    </form>
  );
}

function SubscriptionList({ workbench }: { workbench: Workbench }): ReactNode {
  const subscriptions = useStore(workbench.subscriptions.list);
  const { counts } = useStore(workbench.traffic.snapshot);
  const isOpen = useStore(workbench.connection.state).kind === "open";
  if (subscriptions.length === 0) return null;
  return (
    <ul aria-label="Subscriptions" className="max-h-72 divide-y overflow-y-auto rounded-lg border">
      {subscriptions.map((subscription) => (
        <li key={subscription.filter} className="flex items-center gap-2 py-1.5 pr-1.5 pl-3">
          <div className="min-w-0 grow">
            <p className="truncate">
              <Mono text={subscription.filter} />
            </p>
            <Answer subscription={subscription} isOpen={isOpen} count={counts.get(subscription.filter) ?? 0} />
          </div>
          <Button
            variant="quiet"
            isSmall
            icon={X}
            aria-label={`Unsubscribe from ${visible(subscription.filter)}`}
            onClick={() => workbench.unsubscribe(subscription.filter)}
          />
        </li>
      ))}
    </ul>
  );
}

function Answer(props: { subscription: Subscription; isOpen: boolean; count: number }): ReactNode {
  const { subscription, isOpen, count } = props;
  const { qos, answer } = subscription;
  if (!isOpen) return <p className="text-muted text-xs">QoS {qos} · Waiting for connection</p>;
  if (!answer) return <p className="text-muted text-xs">QoS {qos} · Subscribing</p>;
  if ("refusal" in answer) {
    return (
      <p role="alert" className="text-bad text-xs">
        Refused. {answer.refusal}
      </p>
    );
  }
  return (
    <p className="text-muted text-xs">
      QoS {answer.granted}
      {answer.granted < qos && ", the tenant's maximum"} · {formatCount(count, "message")}
    </p>
  );
}
