import type { ReactNode } from "react";
import type { TokenIssuer } from "tessera-sdk";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";

export function IssuerWarnings({ issuer: { warnings = [] } }: { issuer: TokenIssuer }): ReactNode {
  return warnings.map((warning) => (
    <Notice key={warning} tone="warn">
      <Prose text={warning} />
    </Notice>
  ));
}
