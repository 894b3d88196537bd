import { useNavigate } from "@tanstack/react-router";
import { Search } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { visible } from "../format/text";
import { Modal } from "../ui/Modal";
import { type Match, useMatches } from "./destinations";
import type { Area } from "./navigation";

/** Leads to any page, tenant, client or credential by a part of its name. */
export function Palette({ area, onClose }: { area: Area; onClose: () => void }): ReactNode {
  const id = useId();
  const navigate = useNavigate();
  const [text, setText] = useState("");
  const [position, setPosition] = useState(0);
  const { matches, isSearching } = useMatches(area, text);
  const chosen = Math.min(position, matches.length - 1);
  const go = (match: Match | undefined): void => {
    if (!match) return;
    onClose();
    void navigate(match.link);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === "Enter") go(matches[chosen]);
    else if (event.key === "ArrowDown") setPosition((chosen + 1) % Math.max(matches.length, 1));
    else if (event.key === "ArrowUp") setPosition(chosen > 0 ? chosen - 1 : Math.max(matches.length - 1, 0));
    else return;
    event.preventDefault();
  };
  return (
    <Modal
      label="Go to"
      closesEasily
      onClose={onClose}
      className="mx-auto mt-[12vh] w-xl max-w-[calc(100vw-1.5rem)] rounded-xl border"
    >
      <div className="flex items-center gap-2.5 border-b px-4">
        <Search className="size-4 shrink-0 text-muted" />
        <input
          role="combobox"
          aria-label="Go to"
          aria-expanded={matches.length > 0}
          aria-controls={id}
          aria-activedescendant={chosen >= 0 ? `${id}-${chosen}` : undefined}
          placeholder={
            area.params.tenant
              ? "Search pages, actions, tenants, clients and credentials"
              : "Search pages, actions and tenants"
          }
          spellCheck={false}
          className="h-12 min-w-0 grow outline-none"
          value={text}
          onChange={(event) => {
            setText(event.target.value);
            setPosition(0);
          }}
          onKeyDown={onKeyDown}
        />
      </div>
      <div
        id={id}
        role="listbox"
        aria-label="Matches"
        className="max-h-[min(24rem,60dvh)] overflow-y-auto p-1.5 empty:hidden"
      >
        {matches.map((match, index) => (
          <Option
            key={`${match.group} ${match.title}`}
            id={`${id}-${index}`}
            match={match}
            isChosen={index === chosen}
            onPoint={() => setPosition(index)}
            onGo={() => go(match)}
          />
        ))}
      </div>
      <p role="status" className="p-8 text-center text-muted empty:hidden">
        {matches.length === 0 && (isSearching ? "Searching…" : "No results")}
      </p>
    </Modal>
  );
}

interface OptionProps {
  id: string;
  match: Match;
  isChosen: boolean;
  onPoint: () => void;
  onGo: () => void;
}

function Option({ id, match: { icon: Icon, title, group }, isChosen, onPoint, onGo }: OptionProps): ReactNode {
  const element = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    if (isChosen) element.current?.scrollIntoView({ block: "nearest" });
  }, [isChosen]);
  return (
    <button
      ref={element}
      id={id}
      type="button"
      role="option"
      tabIndex={-1}
      aria-selected={isChosen}
      className="flex h-9 w-full items-center gap-2.5 rounded-md px-2.5 text-left aria-selected:bg-accent-soft aria-selected:ring-1 aria-selected:ring-accent/50"
      onPointerMove={onPoint}
      onClick={onGo}
    >
      <Icon className="size-4 shrink-0 text-muted" />
      <span className="grow truncate">{visible(title)}</span>
      <span className="shrink-0 text-muted text-xs">{group}</span>
    </button>
  );
}
