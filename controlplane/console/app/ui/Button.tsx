import { Link, type LinkProps } from "@tanstack/react-router";
import { LoaderCircle, type LucideIcon } from "lucide-react";
import type { ComponentProps, MouseEvent, ReactNode } from "react";
import { useHasScope } from "../api/context";
import { describeRequirement } from "../api/permissions";
import { showToast } from "../api/toasts";

const VARIANTS = {
  primary: "bg-accent text-on-accent hover:bg-accent/90",
  secondary: "border bg-surface shadow-xs hover:bg-subtle",
  quiet: "text-muted hover:bg-subtle hover:text-ink",
  danger: "border bg-surface text-bad shadow-xs hover:bg-bad-soft",
  /** Only for the button that finally deletes. */
  destructive: "bg-bad text-on-accent hover:bg-bad/90",
};

export interface ButtonLook {
  variant?: keyof typeof VARIANTS;
  icon?: LucideIcon;
  isSmall?: boolean;
  /** The scope that the action needs. Without it, the button says so instead of acting. */
  needs?: string;
}

export interface ButtonProps extends ButtonLook, ComponentProps<"button"> {
  isBusy?: boolean;
}

function classes({ variant = "secondary", isSmall = false }: ButtonLook, hasText: boolean): string {
  const size = isSmall ? `h-7 text-xs ${hasText ? "px-2" : "w-7"}` : `h-8 ${hasText ? "px-3" : "w-8"}`;
  const shape = "relative inline-flex shrink-0 items-center justify-center gap-1.5 rounded-md font-medium";
  return `${shape} whitespace-nowrap disabled:opacity-50 aria-disabled:opacity-50 ${size} ${VARIANTS[variant]}`;
}

/** A button without text needs an `aria-label`. */
export function Button(props: ButtonProps): ReactNode {
  const { variant, icon, isSmall, needs, isBusy = false, className = "", onClick, children, ...rest } = props;
  const isStaff = useHasScope("platform:read");
  const refusal = useHasScope(needs) || needs === undefined ? undefined : describeRequirement(needs, isStaff);
  const Icon = isBusy ? LoaderCircle : icon;
  // A disabled button would lose the focus, and could not say why it does nothing.
  const click = (event: MouseEvent<HTMLButtonElement>): void => {
    if (refusal) showToast("warn", refusal);
    if (refusal || isBusy) event.preventDefault();
    else onClick?.(event);
  };
  return (
    <button
      type="button"
      title={refusal ?? rest["aria-label"]}
      aria-disabled={refusal !== undefined || isBusy || undefined}
      className={`${classes({ variant, isSmall }, children !== undefined)} ${className}`}
      onClick={click}
      {...rest}
    >
      {Icon && <Icon className={`${isSmall ? "size-3.5" : "size-4"} ${isBusy ? "motion-safe:animate-spin" : ""}`} />}
      {children}
    </button>
  );
}

/** A link that looks like a button. */
export function ButtonLink({
  link,
  children,
  ...look
}: ButtonLook & { link: LinkProps; children: ReactNode }): ReactNode {
  const { icon: Icon, isSmall, needs } = look;
  if (!useHasScope(needs)) return <Button {...look}>{children}</Button>;
  return (
    <Link {...link} activeOptions={{ exact: true }} className={classes(look, true)}>
      {Icon && <Icon className={isSmall ? "size-3.5" : "size-4"} />}
      {children}
    </Link>
  );
}
