import { Plus } from "lucide-react";
import type { ReactNode } from "react";
import type { Plan } from "tessera-sdk";
import { useHasScope } from "../../api/context";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { formatLimit } from "../../parts/limits/amounts";
import { usePlans } from "../../parts/limits/reads";
import { titleOfLimit } from "../../parts/limits/titles";
import { monthlyPriceOf } from "../../parts/tenants/plans";
import { ButtonLink } from "../../ui/Button";
import { ReadTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { PlanEditor } from "./PlanEditor";
import { PlanPanel } from "./PlanPanel";

/** The registry begins with the limits that matter most. The list shows as many as there is room for. */
const LIMITS_SHOWN_FROM = ["md", "lg", "lg"] as const;

export function PlansPage(): ReactNode {
  const read = usePlans();
  const [[plan], [opensNew]] = [useSearchParam("plan"), useSearchParam("new")];
  const change = useChangeSearch();
  const isEditing = useHasScope("quotas:write") && opensNew !== undefined;
  return (
    <Page
      title="Plans and prices"
      description="Plans define limits and prices. Each change creates a new version; existing tenants keep theirs until you move them."
      actions={
        <ButtonLink variant="primary" icon={Plus} needs="quotas:write" link={searchLink({ new: "" })}>
          New plan
        </ButtonLink>
      }
    >
      <ReadTable
        label="Plans"
        read={read}
        rows={(plans) => plans}
        columns={columnsLike(read.data?.[0])}
        rowKey={({ slug }) => slug}
        rowLink={({ slug }) => searchLink({ plan: slug })}
      />
      {isEditing ? (
        <PlanEditor
          plan={plan}
          onSaved={(slug) => change({ new: undefined, plan: slug, version: undefined })}
          onClose={() => change({ new: undefined })}
        />
      ) : (
        plan !== undefined && <PlanPanel plan={plan} onClose={() => change({ plan: undefined, version: undefined })} />
      )}
    </Page>
  );
}

function columnsLike(sample: Plan | undefined): Column<Plan>[] {
  const limits = sample?.limits.slice(0, LIMITS_SHOWN_FROM.length) ?? [];
  return [
    { title: "Plan", cell: ({ slug }) => <Mono text={slug} /> },
    { title: "Price", wraps: true, cell: monthlyPriceOf },
    { title: "Version", width: "w-20", isNumber: true, cell: ({ version }) => version },
    ...limits.map(({ name, unit }, index) => ({
      title: titleOfLimit(name),
      width: "w-32 @2xl:w-40",
      isNumber: true,
      from: LIMITS_SHOWN_FROM[index],
      cell: (plan: Plan) => formatLimit(plan.limits[index]?.limit, unit),
    })),
  ];
}
