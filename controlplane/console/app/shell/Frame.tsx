import { useLocation } from "@tanstack/react-router";
import { Menu, Search } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { expiredUser } from "../api/caller";
import { ScopesContext } from "../api/context";
import { visible } from "../format/text";
import { UnmetRequirements } from "../parts/people/UnmetRequirements";
import { Button } from "../ui/Button";
import { Modal } from "../ui/Modal";
import { BackgroundBar } from "./BackgroundBar";
import { Breadcrumb } from "./Breadcrumb";
import { type Area, allowedTopics } from "./navigation";
import { Palette } from "./Palette";
import { Sidebar } from "./Sidebar";

interface Props {
  area: Area;
  /** What the caller may do in this area. */
  scopes: readonly string[];
  /** The organization of a tenant. */
  organization?: string;
  children: ReactNode;
}

/** The sidebar beside a page. On a narrow screen it is a menu. */
export function Frame({ area: wholeArea, scopes, organization, children }: Props): ReactNode {
  const area = { ...wholeArea, topics: allowedTopics(wholeArea.topics, scopes) };
  const [open, setOpen] = useState<"menu" | "palette">();
  const close = (): void => setOpen(undefined);
  const main = useRef<HTMLElement>(null);
  const path = useLocation({ select: ({ pathname }) => pathname });
  const formerPath = useRef(path);

  // A new page gets the focus, as it would if the browser had loaded it.
  useEffect(() => {
    if (formerPath.current === path) return;
    formerPath.current = path;
    setOpen(undefined);
    main.current?.focus({ preventScroll: true });
  }, [path]);

  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== "k" || !(event.ctrlKey || event.metaKey) || expiredUser.get()) return;
      event.preventDefault();
      setOpen((former) => (former === "palette" ? undefined : "palette"));
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);

  const sidebar = { area, organization, onSearch: () => setOpen("palette") };
  return (
    <ScopesContext value={scopes}>
      <Button className="fixed! top-2 left-2 z-20 not-focus:-translate-y-16" onClick={() => main.current?.focus()}>
        Skip to content
      </Button>
      <aside className="fixed inset-y-0 left-0 flex w-60 border-r bg-canvas max-lg:hidden">
        <Sidebar {...sidebar} />
      </aside>
      <header className="sticky top-0 z-10 flex h-12 items-center gap-2 border-b bg-canvas px-2 lg:hidden">
        <Button variant="quiet" icon={Menu} aria-label="Menu" onClick={() => setOpen("menu")} />
        <span className="grow truncate font-medium">{visible(area.name)}</span>
        <Button variant="quiet" icon={Search} aria-label="Go to" onClick={sidebar.onSearch} />
      </header>
      {organization && scopes.includes("organizations:read") && (
        <Breadcrumb organization={organization} tenant={area.name} />
      )}
      <main ref={main} tabIndex={-1} className="outline-none lg:ml-60">
        <BackgroundBar />
        <UnmetRequirements className="mx-auto w-full max-w-6xl px-4 pt-6 sm:px-8" />
        {children}
      </main>
      {open === "menu" && (
        <Modal label="Menu" closesEasily onClose={close} className="h-dvh max-h-none w-72 border-r bg-canvas!">
          <Sidebar {...sidebar} listsAllPages />
        </Modal>
      )}
      {open === "palette" && <Palette area={area} onClose={close} />}
    </ScopesContext>
  );
}
