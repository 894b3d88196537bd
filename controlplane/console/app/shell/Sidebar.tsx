import { Link, useLocation, useNavigate, useRouter } from "@tanstack/react-router";
import { Building2, ChevronsUpDown, CircleUser, Globe, KeyRound, LogOut } from "lucide-react";
import type { ReactNode } from "react";
import { type Caller, changeCaller, platformScopes } from "../api/caller";
import { useCaller, useHasScope } from "../api/context";
import { useRead } from "../api/read";
import { visible } from "../format/text";
import { BrandingLinks } from "../ui/BrandingLinks";
import { Logo } from "../ui/Logo";
import { WriteButton } from "../ui/WriteButton";
import { type Area, type Destination, linkTo, type Topic } from "./navigation";

const ENTRY = "flex h-8 min-w-0 items-center gap-2.5 rounded-md px-2 text-muted hover:bg-subtle hover:text-ink";
const CURRENT = "aria-[current=page]:bg-line/70 aria-[current=page]:font-medium aria-[current=page]:text-ink";
const EXACT = { exact: true, includeSearch: false };

interface Props {
  area: Area;
  organization: string | undefined;
  onSearch: () => void;
  /** A menu closes with each click, so it lists the pages of all topics. */
  listsAllPages?: boolean;
}

export function Sidebar({ area, organization, onSearch, listsAllPages = false }: Props): ReactNode {
  return (
    <div className="flex min-h-0 min-w-0 grow flex-col">
      <div className="flex flex-col gap-3 p-3 pt-4">
        <Link to="/" activeOptions={EXACT} className="flex w-fit max-w-full rounded-md px-1.5">
          <Logo />
        </Link>
        <button
          type="button"
          aria-keyshortcuts="Control+K"
          className="flex items-center gap-2 rounded-lg border bg-surface py-1.5 pr-2 pl-2.5 text-left shadow-xs hover:border-control"
          onClick={onSearch}
        >
          <span className="min-w-0 grow">
            <span className="block text-muted text-xs">{area.kind}</span>
            <span className="block truncate font-medium">{visible(area.name)}</span>
          </span>
          <kbd className="shrink-0 rounded border px-1 font-sans text-muted text-xs max-lg:hidden">Ctrl K</kbd>
          <ChevronsUpDown className="size-4 shrink-0 text-muted" />
        </button>
      </div>
      <nav aria-label={area.kind} className="grow overflow-y-auto px-3 py-1">
        <ul className="flex flex-col gap-px">
          {area.topics.map((topic) => (
            <TopicEntry key={topic.title} topic={topic} params={area.params} listsPages={listsAllPages} />
          ))}
        </ul>
      </nav>
      <BrandingLinks className="px-5 py-2" />
      <OtherAreas area={area} organization={organization} />
    </div>
  );
}

function TopicEntry({
  topic,
  params,
  listsPages,
}: {
  topic: Topic;
  params: Area["params"];
  listsPages: boolean;
}): ReactNode {
  const router = useRouter();
  const path = useLocation({ select: ({ pathname }) => pathname.replace(/\/$/, "") });
  const isShown = ({ to, itemPath }: Destination): boolean => {
    const own = router.buildLocation({ to, params }).pathname;
    return path === own || (itemPath !== undefined && path === own.replace(/[^/]+$/, itemPath));
  };
  const { title, icon: Icon, pages } = topic;
  const label = (
    <>
      <Icon className="size-4 shrink-0" />
      {title}
    </>
  );
  if (pages[0].title === title || !(listsPages || pages.some(isShown))) {
    return (
      <li>
        <Link
          {...linkTo(pages[0], params)}
          activeOptions={EXACT}
          aria-current={isShown(pages[0]) ? "page" : undefined}
          className={`${ENTRY} ${CURRENT}`}
        >
          {label}
        </Link>
      </li>
    );
  }
  return (
    <li>
      <span className="flex h-8 items-center gap-2.5 px-2 font-medium">{label}</span>
      <ul className="mb-1 ml-[15.5px] flex flex-col gap-px border-l pl-2.5">
        {pages.map((page) => (
          <li key={page.to}>
            <Link
              {...linkTo(page, params)}
              activeOptions={EXACT}
              aria-current={isShown(page) ? "page" : undefined}
              className={`${ENTRY} ${CURRENT} h-7!`}
            >
              {page.title}
            </Link>
          </li>
        ))}
      </ul>
    </li>
  );
}

function OtherAreas({ area, organization }: Pick<Props, "area" | "organization">): ReactNode {
  const caller = useCaller();
  const own = caller.kind === "user" ? caller.user.memberships[0] : undefined;
  const isReadable = useHasScope("organizations:read");
  const shown = area.kind === "Tenant" ? isReadable && organization : area.kind !== "Organization" && own?.slug;
  return (
    <nav aria-label="Other areas" className="flex flex-col gap-px border-t p-3">
      {shown && <OrganizationEntry name={shown} />}
      {area.kind !== "Platform" && platformScopes(caller).length > 0 && (
        <Link to="/platform" className={ENTRY}>
          <Globe className="size-4 shrink-0" />
          Platform
        </Link>
      )}
      <CallerEntry caller={caller} />
    </nav>
  );
}

function OrganizationEntry({ name }: { name: string }): ReactNode {
  const organization = useRead(["organization", name], (api, signal) => api.getOrganization(name, { signal })).data
    ?.data;
  return (
    <Link to="/organizations/$organization" params={{ organization: organization?.slug ?? name }} className={ENTRY}>
      <Building2 className="size-4 shrink-0" />
      <span className="truncate">{organization ? visible(organization.name) : "Organization"}</span>
    </Link>
  );
}

function CallerEntry({ caller }: { caller: Caller }): ReactNode {
  const navigate = useNavigate();
  const isUser = caller.kind === "user";
  const Icon = isUser ? CircleUser : KeyRound;
  const leave = async (): Promise<void> => {
    await changeCaller();
    await navigate({ to: "/login", replace: true });
  };
  return (
    <div className="flex items-center gap-px">
      <Link to="/account" className={`${ENTRY} grow`}>
        <Icon className="size-4 shrink-0" />
        <span className="truncate">{visible(isUser ? caller.user.email : caller.key.name)}</span>
      </Link>
      <WriteButton
        variant="quiet"
        icon={LogOut}
        aria-label="Sign out"
        changesNothing
        send={async (api) => isUser && api.signOut()}
        onDone={leave}
      />
    </div>
  );
}
