import { type ReactNode, useEffect, useState } from "react";
import { useTenant } from "../../api/context";
import { useSearchParam } from "../../api/search";
import type { Message } from "../../parts/message/message";
import { hasWildcard } from "../../parts/mqtt/topics";
import { Page } from "../../ui/Page";
import { ConnectionBar } from "./ConnectionBar";
import { Messages } from "./Messages";
import { PublishSection } from "./PublishSection";
import { initialWishes, rememberWishes } from "./remembered";
import { SubscriptionsSection } from "./SubscriptionsSection";
import { Workbench } from "./workbench";

export function WorkbenchPage(): ReactNode {
  const { id: tenant } = useTenant();
  const [topic] = useSearchParam("topic");
  const [workbench] = useState(() => new Workbench(initialWishes("workbench", tenant, topic)));
  useEffect(() => workbench.start(), [workbench]);
  useEffect(() => {
    const { list } = workbench.subscriptions;
    return list.subscribe(() => rememberWishes("workbench", tenant, list.get()));
  }, [workbench, tenant]);

  // A message from the list replaces all that the form holds, so it gets a new key.
  const [form, setForm] = useState<{ key: number; initial: Partial<Message> }>({
    key: 0,
    initial: topic && !hasWildcard(topic) ? { topic } : {},
  });
  return (
    <Page
      title="Web client"
      description="An MQTT 5 client in your browser. It stays connected until you leave this page."
      isLive
    >
      <ConnectionBar workbench={workbench} />
      <div className="grid grid-cols-1 items-start gap-6 md:grid-cols-[20rem_minmax(0,1fr)] md:grid-rows-[auto_1fr]">
        <SubscriptionsSection workbench={workbench} />
        <div className="md:sticky md:top-16 md:row-span-2 lg:top-4">
          <Messages workbench={workbench} onCompose={(initial) => setForm({ key: form.key + 1, initial })} />
        </div>
        <PublishSection key={form.key} workbench={workbench} initial={form.initial} />
      </div>
    </Page>
  );
}
