import type { LinkProps } from "@tanstack/react-router";
import { Printer } from "lucide-react";
import type { ReactNode } from "react";
import { ButtonLink } from "../../ui/Button";
import { Toolbar } from "../../ui/Page";

/** Leads from a panel to the page of its invoice. */
export function PrintLink({ link }: { link: LinkProps }): ReactNode {
  return (
    <Toolbar>
      <ButtonLink icon={Printer} link={link}>
        Print or download
      </ButtonLink>
    </Toolbar>
  );
}
