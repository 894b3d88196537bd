import { Outlet, useMatches, useRouter } from "@tanstack/react-router";
import { type ReactNode, useEffect } from "react";
import { type Caller, unmetSecondFactor, useCallerRead } from "../api/caller";
import { CallerContext } from "../api/context";
import { Toasts } from "../ui/Toasts";
import { FailedScreen } from "./errors";

export function Root(): ReactNode {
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

/** Shows its pages only to a caller, and sends others to the sign-in page. That one leads back by `next`. */
export function SignedIn(): ReactNode {
  const read = useCallerRead();
  const router = useRouter();
  useEffect(() => {
    const { href, pathname } = router.latestLocation;
    if (read.data !== null || pathname === "/login") return;
    void router.navigate({ to: "/login", search: { next: href === "/" ? undefined : href }, replace: true });
  }, [read.data, router]);
  // The address changes before the page does. Until then the former page must stay hidden, or it could lead elsewhere.
  const shownPath = useMatches({ select: (matches) => matches.at(-1)?.pathname ?? "/" });
  const needsSetup = needsSetupFor(shownPath, read.data);
  useEffect(() => {
    const { href, pathname } = router.latestLocation;
    if (!needsSetup || pathname === "/two-factor") return;
    void router.navigate({ to: "/two-factor", search: { next: href === "/" ? undefined : href }, replace: true });
  }, [needsSetup, router]);
  if (needsSetup) return null;
  if (!read.data) return read.isError && <FailedScreen read={read} />;
  return (
    <CallerContext value={read.data}>
      <Outlet />
    </CallerContext>
  );
}
