import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { ButtonLink } from "../../ui/Button";
import { mendOf } from "./mends";

/**
 * The button that leads to where the cause of a refusal is mended, if there is such a place. It changes nothing by
 * itself, because any stranger can cause a refusal and choose its user name.
 */
export function RefusalMend({ attempt }: { attempt: ConnectAttempt }): ReactNode {
  const { slug } = useTenant();
  const mend = mendOf(attempt);
  if (!mend) return null;
  const { label, to, search, needs } = mend;
  return (
    <ButtonLink isSmall needs={needs} link={{ to, params: { tenant: slug }, search }}>
      {label}
    </ButtonLink>
  );
}
