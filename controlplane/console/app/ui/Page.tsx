import { Link, type LinkProps } from "@tanstack/react-router";
import { ChevronLeft } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { useBranding } from "../api/branding";
import { visible } from "../format/text";
import { PauseButton } from "./PauseButton";

export function useDocumentTitle(title: string): void {
  const product = useBranding()?.product_name;
  useEffect(() => {
    document.title = product ? `${visible(title)} · ${product}` : visible(title);
  }, [title, product]);
}

interface Props {
  title: string;
  /** The title is a name, and is shown in a fixed-width face. */
  isMono?: boolean;
  /** One sentence that says what the page is for. */
  description?: ReactNode;
  /** The list that this page belongs to. */
  parent?: { title: string; link: LinkProps };
  /** Something on it changes by itself, so it gets a button that pauses that. */
  isLive?: boolean;
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({
  title,
  isMono = false,
  description,
  parent,
  isLive = false,
  actions,
  children,
}: Props): ReactNode {
  useDocumentTitle(title);
  return (
    <div className="mx-auto flex w-full max-w-6xl flex-col gap-6 px-4 pt-6 pb-20 sm:px-8 sm:pt-8">
      <header className="relative flex flex-wrap items-start justify-between gap-x-6 gap-y-3">
        <div className="min-w-0 grow basis-72">
          {parent && (
            <Link
              {...parent.link}
              activeOptions={{ exact: true }}
              className="mb-1 -ml-1 flex h-6 w-fit items-center gap-0.5 text-muted hover:text-ink"
            >
              <ChevronLeft className="size-4" />
              {parent.title}
            </Link>
          )}
          <h1 className="text-xl tracking-tight wrap-anywhere max-sm:pr-12">
            <span className={isMono ? "mono" : "font-semibold"}>{visible(title)}</span>
          </h1>
          {description && <div className="mt-1 max-w-3xl text-pretty text-muted">{description}</div>}
        </div>
        <div className="flex flex-wrap items-center gap-2 empty:hidden">
          {isLive && <PauseButton className="top-0 right-0 max-sm:absolute" />}
          {actions}
        </div>
      </header>
      {children}
    </div>
  );
}

interface SectionProps {
  title: string;
  description?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** A part of a page or a panel, under its own heading. */
export function Section({ title, description, actions, children }: SectionProps): ReactNode {
  return (
    <section className="flex min-w-0 flex-col gap-3">
      <div className="flex flex-wrap items-center justify-between gap-x-4 gap-y-2">
        <div className="min-w-0 grow basis-40">
          <h2 className="font-semibold text-lg">{title}</h2>
          {description && <p className="mt-0.5 max-w-2xl text-muted">{description}</p>}
        </div>
        {actions && <div className="flex flex-wrap items-center gap-2">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

/** The filters above a list, or a row of buttons. */
export function Toolbar({ children }: { children: ReactNode }): ReactNode {
  return <div className="flex flex-wrap items-center gap-2">{children}</div>;
}

export function Card({ className = "", children }: { className?: string; children: ReactNode }): ReactNode {
  return <div className={`min-w-0 rounded-lg border bg-surface p-4 ${className}`}>{children}</div>;
}
