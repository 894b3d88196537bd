import { type ReactNode, useState } from "react";
import { useTenant } from "../../../api/context";
import { useChangeSearch } from "../../../api/search";
import { titleOf } from "../../../format/text";
import { ManagedNotice } from "../../../parts/templates/Managed";
import { Button } from "../../../ui/Button";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Panel } from "../../../ui/Modal";
import { Toolbar } from "../../../ui/Page";
import { SecretOnce } from "../../../ui/SecretOnce";
import { EditButton, ViewOrEdit } from "../ViewOrEdit";
import type { NamedObject, ObjectKind } from "./kind";

/** The parameters that open the form for a new object, and fill it in. */
const NO_FORM = { new: undefined, client_id: undefined };

export function NewObjectPanel<T extends NamedObject>({ kind }: { kind: ObjectKind<T> }): ReactNode {
  const changeSearch = useChangeSearch();
  const [created, setCreated] = useState<T>();
  const close = (): void => changeSearch(NO_FORM);
  const open = ({ name }: T): void => changeSearch({ ...NO_FORM, [kind.param]: name }, { replace: true });
  return (
    <Panel title={`New ${kind.noun}`} isWide={kind.hasWidePanel} onClose={close}>
      {created?.secret ? (
        <>
          <p>The {kind.noun} was created. Use this secret to verify request signatures.</p>
          <SecretOnce secret={created.secret} what="the secret" />
          <Button variant="primary" className="w-fit" onClick={() => open(created)}>
            Done
          </Button>
        </>
      ) : (
        <kind.Editor
          kind={kind}
          onSaved={(object) => (object.secret ? setCreated(object) : open(object))}
          onCancel={close}
        />
      )}
    </Panel>
  );
}

export function ObjectPanel<T extends NamedObject>({ kind, name }: { kind: ObjectKind<T>; name: string }): ReactNode {
  const tenant = useTenant();
  const changeSearch = useChangeSearch();
  const close = (): void => changeSearch({ [kind.param]: undefined, edit: undefined });
  return (
    <Panel kind={titleOf(kind.noun)} title={name} isWide={kind.hasWidePanel} onClose={close}>
      <ViewOrEdit
        readKey={[`get ${kind.noun}`, tenant.id, name]}
        get={(api, signal) => kind.get(api, tenant.id, name, { signal })}
        editor={(former, end) =>
          former.data.managed_by ? (
            <ManagedNotice object={former.data} tab={kind.templateTab} />
          ) : (
            <kind.Editor kind={kind} former={former} onSaved={end} onCancel={end} />
          )
        }
      >
        {(object) => (
          <>
            <ManagedNotice object={object} tab={kind.templateTab} />
            {!object.managed_by && (
              <Toolbar>
                <EditButton />
                {kind.Actions && <kind.Actions object={object} />}
                <ConfirmButton
                  label="Delete"
                  title={`Delete this ${kind.noun}?`}
                  name={object.name}
                  needs="credentials:write"
                  send={(api) => kind.remove(api, tenant.id, object.name)}
                  done={`The ${kind.noun} was deleted.`}
                  onDone={close}
                >
                  {kind.loss}
                </ConfirmButton>
              </Toolbar>
            )}
            <kind.Details object={object} />
          </>
        )}
      </ViewOrEdit>
    </Panel>
  );
}
