import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { amountAdvice, amountIn, amountText, formatAmount } from "../../parts/limits/amounts";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Section } from "../../ui/Page";
import { WriteButton } from "../../ui/WriteButton";

interface Props {
  quota: Quota;
  onDone: () => void;
}

/** The organization's own upper bound on one limit of its tenant. */
export function CapSection({ quota, onDone }: Props): ReactNode {
  const { id } = useTenant();
  const { name } = quota;
  const read = useRead(["getCaps", id], (api, signal) => api.getCaps(id, { signal }), { isKept: false });
  const remove = read.data?.data.caps[name] !== undefined && (
    <WriteButton
      isSmall
      send={(api) => api.patchCaps(id, { caps: { [name]: null } }, APPLIED)}
      done="Cap removed."
      onDone={onDone}
    >
      Remove cap
    </WriteButton>
  );
  return (
    <Section title="Cap" description="Lower this limit for this tenant. The price does not change." actions={remove}>
      <Loaded read={read} skeleton={<Skeleton className="h-28" />}>
        {({ data }) => <CapForm {...{ quota, onDone }} own={data.caps[name]} ofTemplate={data.template_caps[name]} />}
      </Loaded>
    </Section>
  );
}

function CapForm(props: Props & { own: number | undefined; ofTemplate: number | undefined }): ReactNode {
  const { quota, own, ofTemplate, onDone } = props;
  const { name, unit } = quota;
  const { id } = useTenant();
  const [draft, bind] = useDraft({ cap: own === undefined ? "" : amountText(own, unit) });
  const pointer = `/caps/${name}`;
  const template = ofTemplate === undefined ? "" : ` Its template's cap is ${formatAmount(ofTemplate, unit)}.`;
  return (
    <Form
      submit="Save cap"
      needs="tenants:control"
      send={(api) => api.patchCaps(id, { caps: { [name]: amountIn(draft.cap, unit, pointer) } }, APPLIED)}
      done="Cap saved."
      onDone={onDone}
    >
      <TextField
        label="At most"
        hint={`${amountAdvice(unit)}${template} The lowest value applies.`}
        {...bind("cap")}
        pointer={pointer}
      />
    </Form>
  );
}
