import { Link, Navigate, useRouter } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { changeCaller, unmetSecondFactor } from "../../api/caller";
import { useCaller } from "../../api/context";
import { useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { addressOfNext } from "../../parts/people/next";
import { SetupSteps } from "../../parts/second-factor/SetupSteps";
import { Entrance } from "./Entrance";

/** A user who lacks a required second factor is led here, and then on to `next`. */
export function TwoFactorPage(): ReactNode {
  // The requirement is met one step before the end, and the recovery codes must stay on the screen then.
  const [unmet] = useState(unmetSecondFactor(useCaller()));
  const [next] = useSearchParam("next");
  const { history } = useRouter();
  if (!unmet) return <Navigate to="/" replace />;
  const goOn = async (): Promise<void> => {
    await changeCaller();
    history.replace(addressOfNext(next));
  };
  return (
    <Entrance
      title="Set up two-factor authentication"
      description={`It is required to access ${unmet.name ? visible(unmet.name) : "the platform"}.`}
      footer={
        <Link to="/account" className="link">
          Go to your account
        </Link>
      }
    >
      <SetupSteps onDone={goOn} />
    </Entrance>
  );
}
