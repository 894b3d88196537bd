import type { ReactNode } from "react";
import type { SharedPolicy } from "tessera-sdk";
import { DEVICE_STATEMENTS } from "../../../parts/policy/presets";
import { StatementsField } from "../../../parts/policy/StatementsField";
import { draftOf, statementsOf } from "../../../parts/policy/statements";
import { useDraft } from "../../../ui/draft";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";
import { PolicyTest } from "../PolicyTest";
import { PolicyColumns } from "./PolicyColumns";
import { PolicyPreview } from "./PolicyPreview";

export function PolicyEditor(props: EditorProps<SharedPolicy>): ReactNode {
  const saved = props.former?.data;
  const initial = saved?.statements ?? [...DEVICE_STATEMENTS];
  const [{ statements }, bind] = useDraft({ statements: draftOf(initial) });
  const aside = (
    <>
      {saved && <PolicyPreview name={saved.name} statements={statements} />}
      <PolicyTest policy={{ statements: initial }} edited={statements} />
    </>
  );
  return (
    <PolicyColumns aside={aside}>
      <ObjectForm
        {...props}
        put={(api, tenant, name, options) =>
          api.putPolicy(tenant, name, { statements: statementsOf(statements, "/statements") }, options)
        }
      >
        <StatementsField {...bind("statements")} />
      </ObjectForm>
    </PolicyColumns>
  );
}
