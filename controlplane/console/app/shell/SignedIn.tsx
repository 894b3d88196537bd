import { Outlet, useRouter } from "@tanstack/react-router";
import { type ReactNode, useEffect } from "react";
import { useCallerRead } from "../api/caller";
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

/** Shows its pages only to a caller, and sends others to the sign-in page. That one leads back by `next`. */
export function SignedIn(): ReactNode {
  const read = useCallerRead();
  const router = useRouter();
  useEffect(() => {
    const { href, pathname } = router.latestLocation;
    if (read.data !== null || pathname === "/login") return;
    void router.navigate({ to: "/login", search: { next: href === "/" ? undefined : href }, replace: true });
  }, [read.data, router]);
  if (!read.data) return read.isError && <FailedScreen read={read} />;
  return (
    <CallerContext value={read.data}>
      <Outlet />
    </CallerContext>
  );
}
