import type { ReactNode } from "react";
import { Copyable } from "../../ui/Copy";
import { Fact } from "../../ui/Facts";
import { Time } from "../../ui/Time";

/** The last facts of each panel. */
export function HistoryFacts({ of }: { of: { id: string; created_at: string; updated_at: string } }): ReactNode {
  return (
    <>
      <Fact name="Created">
        <Time at={of.created_at} />
      </Fact>
      {of.updated_at !== of.created_at && (
        <Fact name="Changed">
          <Time at={of.updated_at} />
        </Fact>
      )}
      <Fact name="ID">
        <Copyable text={of.id} />
      </Fact>
    </>
  );
}
