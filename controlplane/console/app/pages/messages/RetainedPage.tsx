import { Lock, Plus, RotateCw, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { cache } from "../../api/cache";
import { useHasScope } from "../../api/context";
import { describeRequirement } from "../../api/permissions";
import { searchLink, useSearchParam } from "../../api/search";
import { Button, ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Page } from "../../ui/Page";
import { Tabs } from "../../ui/Tabs";
import { PurgeDialog } from "./PurgeDialog";
import { EditRetainedPanel, NewRetainedPanel } from "./RetainedForm";
import { RetainedList } from "./RetainedList";
import { TopicBrowser } from "./TopicBrowser";

const TITLE = "Retained messages";
const DESCRIPTION = "The last retained message on each topic is delivered to every new subscriber.";

export function RetainedPage(): ReactNode {
  const mayRead = useHasScope("messages:read");
  const [filter = ""] = useSearchParam("filter");
  if (!mayRead) {
    return (
      <Page title={TITLE} description={DESCRIPTION}>
        <Empty icon={Lock} title="Permission required">
          {describeRequirement("messages:read")} Ask an owner or administrator for access.
        </Empty>
      </Page>
    );
  }
  const actions = (
    <>
      <RefreshButton />
      <ButtonLink icon={Trash2} needs="messages:write" link={searchLink({ purge: filter })}>
        Purge
      </ButtonLink>
      <ButtonLink variant="primary" icon={Plus} needs="messages:write" link={searchLink({ new: "" })}>
        New message
      </ButtonLink>
    </>
  );
  return (
    <Page title={TITLE} description={DESCRIPTION} actions={actions}>
      <Tabs
        label="Retained message views"
        tabs={[
          { id: "tree", title: "Topic tree", content: <TopicBrowser /> },
          { id: "list", title: "List", content: <RetainedList /> },
        ]}
      />
      <Changes />
    </Page>
  );
}

/** The page does not read again by itself, since each open level of the tree is a request. */
function RefreshButton(): ReactNode {
  const [isBusy, setIsBusy] = useState(false);
  const refresh = async (): Promise<void> => {
    setIsBusy(true);
    await cache.invalidateQueries();
    setIsBusy(false);
  };
  return <Button variant="quiet" icon={RotateCw} isBusy={isBusy} aria-label="Refresh" onClick={refresh} />;
}

/** The form that the address opens. */
function Changes(): ReactNode {
  const [newTopic] = useSearchParam("new");
  const [editedTopic] = useSearchParam("edit");
  const [purgeFilter] = useSearchParam("purge");
  if (!useHasScope("messages:write")) return null;
  if (newTopic !== undefined) return <NewRetainedPanel topic={newTopic} />;
  if (editedTopic !== undefined) return <EditRetainedPanel topic={editedTopic} />;
  return purgeFilter !== undefined && <PurgeDialog initialFilter={purgeFilter} />;
}
