import { Outlet, useMatches, useRouter } from "@tanstack/react-router";
import { type ReactNode, useEffect, useMemo } from "react";
import type { Me } from "tessera-sdk";
import { type Caller, expiredUser, unmetSecondFactor, useCallerRead } from "../api/caller";
import { CallerContext } from "../api/context";
import { useStore } from "../api/store";
import { dismissOldToasts } from "../api/toasts";
import { Toasts } from "../ui/Toasts";
import { hasWorkInProgress } from "../ui/unsaved";
import { FailedScreen } from "./errors";
import { LeaveGuard } from "./LeaveGuard";
import { SignInAgain } from "./SignInAgain";

export function Root(): ReactNode {
  const { subscribe } = useRouter();
  useEffect(() => subscribe("onBeforeNavigate", ({ pathChanged }) => pathChanged && dismissOldToasts()), [subscribe]);
  return (
    <>
      <Outlet />
      <Toasts />
    </>
  );
}

/** Whether a user can do nothing here before setting up a second factor. One who has other roles only gets a notice. */
function needsSetupFor(pathname: string, caller: Caller | null | undefined): boolean {
  if (caller?.kind !== "user" || !unmetSecondFactor(caller) || /^\/(two-factor|account)\b/.test(pathname)) return false;
  return caller.user.memberships.length === 0 && caller.user.platform_scopes.length === 0;
}

/** The user whose page is kept although their session has ended, because they were working on it. */
function useInterruptedUser(): Me | undefined {
  const user = useStore(expiredUser);
  return useMemo(() => (user && hasWorkInProgress() ? user : undefined), [user]);
}

/** Shows its pages only to a caller, and sends others to the sign-in page. That one leads back by `next`. */
export function SignedIn(): ReactNode {
  const read = useCallerRead();
  const router = useRouter();
  const interrupted = useInterruptedUser();
  useEffect(() => {
    const { href, pathname } = router.latestLocation;
    if (read.data !== null || interrupted || pathname === "/login") return;
    void router.navigate({ to: "/login", search: { next: href === "/" ? undefined : href }, replace: true });
  }, [read.data, interrupted, router]);
  // The address changes before the page does. Until then the former page must stay hidden, or it could lead elsewhere.
  const shownPath = useMatches({ select: (matches) => matches.at(-1)?.pathname ?? "/" });
  const needsSetup = needsSetupFor(shownPath, read.data);
  useEffect(() => {
    const { href, pathname } = router.latestLocation;
    if (!needsSetup || pathname === "/two-factor") return;
    void router.navigate({ to: "/two-factor", search: { next: href === "/" ? undefined : href }, replace: true });
  }, [needsSetup, router]);
  if (needsSetup) return null;
  const caller: Caller | undefined = read.data ?? (interrupted && { kind: "user", user: interrupted });
  if (!caller) return read.isError && <FailedScreen read={read} />;
  // The key discards all state of the pages, so that nobody gets the draft of another user.
  return (
    <CallerContext key={caller.kind === "user" ? caller.user.id : caller.key.api_key} value={caller}>
      <Outlet />
      {interrupted ? <SignInAgain email={interrupted.email} /> : <LeaveGuard />}
    </CallerContext>
  );
}
