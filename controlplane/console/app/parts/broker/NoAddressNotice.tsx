import type { ReactNode } from "react";
import { platformScopes } from "../../api/caller";
import { useCaller } from "../../api/context";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";

export function NoAddressNotice(): ReactNode {
  const isOperator = platformScopes(useCaller()).length > 0;
  return (
    <Notice tone="warn" title="The broker's address is not configured">
      {isOperator ? (
        <Prose text="Start the control plane with one `--device-url` for each address, such as `mqtts://mqtt.example.com:8883`." />
      ) : (
        "Contact support for the host and port that your devices should use."
      )}
    </Notice>
  );
}
