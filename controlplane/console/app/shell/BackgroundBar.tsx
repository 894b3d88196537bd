import { useMatchRoute } from "@tanstack/react-router";
import { type ReactNode, useContext, useEffect } from "react";
import { type BackgroundTask, backgroundTask, discardBackgroundTask } from "../api/background";
import { TenantContext } from "../api/context";
import { useStore } from "../api/store";
import { Status } from "../ui/Badge";
import { Button, ButtonLink } from "../ui/Button";

/** Shows the task that another page has left running, and ends it when another tenant is opened. */
export function BackgroundBar(): ReactNode {
  const task = useStore(backgroundTask);
  const tenantId = useContext(TenantContext)?.id;
  useEffect(() => {
    if (tenantId !== undefined && tenantId !== backgroundTask.get()?.tenantId) discardBackgroundTask();
  }, [tenantId]);
  return task && <TaskNotice task={task} />;
}

function TaskNotice({ task }: { task: BackgroundTask }): ReactNode {
  const notice = useStore(task.notice);
  const matchRoute = useMatchRoute();
  if (!notice || matchRoute({ to: task.link.to })) return null;
  return (
    <section aria-label="Background activity" className="border-b bg-canvas text-xs">
      <div className="mx-auto flex max-w-6xl items-center gap-2 px-4 py-1.5 sm:px-8">
        <p className="min-w-0 grow">
          <Status tone={notice.state === "running" ? "good" : "warn"}>
            <span className="whitespace-normal">{notice.text}</span>
          </Status>
        </p>
        <ButtonLink isSmall link={task.link}>
          Open
        </ButtonLink>
        <Button isSmall onClick={() => task.stop()}>
          {notice.state === "failed" ? "Dismiss" : "Stop"}
        </Button>
      </div>
    </section>
  );
}
