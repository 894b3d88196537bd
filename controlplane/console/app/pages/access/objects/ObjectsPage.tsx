import { Plus } from "lucide-react";
import type { ReactNode } from "react";
import type { Page as ListPage } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { useList } from "../../../api/list";
import { searchLink, useSearchParam } from "../../../api/search";
import { NameOf } from "../../../parts/templates/Managed";
import { ButtonLink } from "../../../ui/Button";
import { Empty } from "../../../ui/Empty";
import { ListTable } from "../../../ui/ListTable";
import { Page } from "../../../ui/Page";
import type { Column } from "../../../ui/Table";
import { Time } from "../../../ui/Time";
import type { NamedObject, ObjectKind } from "./kind";
import { NewObjectPanel, ObjectPanel } from "./ObjectPanel";

/** The list of one kind of object, with the panels that show, create and edit one. */
export function ObjectsPage<T extends NamedObject>({ kind }: { kind: ObjectKind<T> }): ReactNode {
  const { noun, title, param } = kind;
  const tenant = useTenant();
  const [name] = useSearchParam(param);
  const [isNew] = useSearchParam("new");
  const list = useList<T, ListPage<T>>([`list ${noun}`, tenant.id], (api, options) =>
    kind.list(api, tenant.id, options),
  );
  const columns: Column<T>[] = [
    { title: "Name", cell: (object) => <NameOf object={object} />, width: "w-2/5 @2xl:w-1/4" },
    ...kind.columns,
    { title: "Changed", cell: (object) => <Time at={object.updated_at} />, width: "w-32", from: "lg" },
  ];
  const create = { icon: Plus, needs: "credentials:write", link: searchLink({ new: "" }) };
  return (
    <Page
      title={title}
      description={kind.description}
      actions={
        <ButtonLink variant="primary" {...create}>
          New {noun}
        </ButtonLink>
      }
    >
      <ListTable
        label={title}
        list={list}
        columns={columns}
        rowKey={(object) => object.id}
        rowLink={(object) => searchLink({ [param]: object.name })}
        empty={
          <Empty
            icon={kind.icon}
            title={`No ${title.toLowerCase()}`}
            action={<ButtonLink {...create}>Create {noun}</ButtonLink>}
          >
            {kind.advice}
          </Empty>
        }
      />
      {isNew === undefined ? (
        name && <ObjectPanel key={name} kind={kind} name={name} />
      ) : (
        <NewObjectPanel kind={kind} />
      )}
    </Page>
  );
}
