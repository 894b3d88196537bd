import { Link } from "@tanstack/react-router";
import { LoaderCircle } from "lucide-react";
import type { ReactNode } from "react";
import { describeFailure } from "../../api/failure";
import { visible } from "../../format/text";
import { BrandingLinks } from "../../ui/BrandingLinks";
import { Logo } from "../../ui/Logo";
import { Notice } from "../../ui/Notice";
import { useDocumentTitle } from "../../ui/Page";

interface Props {
  title: string;
  description?: ReactNode;
  /** Leads to the other ways in. It stands below the card. */
  footer?: ReactNode;
  children?: ReactNode;
}

/** The frame of the pages that have no sidebar yet. */
export function Entrance({ title, description, footer, children }: Props): ReactNode {
  useDocumentTitle(title);
  return (
    <main className="relative isolate flex min-h-dvh flex-col items-center gap-6 bg-canvas px-4 pt-[clamp(2rem,12vh,8rem)] pb-12">
      <div className="tiles absolute inset-x-0 top-0 -z-10 h-128 max-h-dvh" />
      <Logo />
      <div className="flex w-full max-w-100 flex-col gap-5 rounded-xl border bg-surface p-6 shadow-xs sm:p-8">
        <header>
          <h1 className="font-semibold text-xl tracking-tight wrap-anywhere">{visible(title)}</h1>
          {description && <p className="mt-1.5 text-pretty text-muted wrap-anywhere">{description}</p>}
        </header>
        {children}
      </div>
      {footer && <div className="flex flex-col items-center gap-3 text-center text-muted">{footer}</div>}
      <BrandingLinks />
    </main>
  );
}

export function BackToSignIn({ children = "Back to sign-in" }: { children?: string }): ReactNode {
  return (
    <Link to="/login" className="link">
      {children}
    </Link>
  );
}

/** A mail address within a sentence. */
export function Address({ email }: { email: string }): ReactNode {
  return <bdi className="font-medium text-ink">{visible(email)}</bdi>;
}

export function Working({ children }: { children: string }): ReactNode {
  return (
    <p role="status" aria-busy className="flex items-center gap-2 text-muted">
      <LoaderCircle className="size-4 motion-safe:animate-spin" />
      {children}
    </p>
  );
}

export function FailureNotice({ error }: { error: unknown }): ReactNode {
  const { title, detail, advice } = describeFailure(error);
  return (
    <Notice tone="bad" title={title}>
      {detail} {advice}
    </Notice>
  );
}
