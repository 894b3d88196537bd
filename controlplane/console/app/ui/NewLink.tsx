import { Plus } from "lucide-react";
import type { ReactNode } from "react";
import { searchLink } from "../api/search";
import { ButtonLink, type ButtonLook } from "./Button";

/** Opens the page's form for something new. */
export function NewLink({ children, ...look }: ButtonLook & { children: string }): ReactNode {
  return (
    <ButtonLink link={searchLink({ new: "" })} icon={Plus} {...look}>
      {children}
    </ButtonLink>
  );
}
