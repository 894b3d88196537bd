import { type ReactNode, useState } from "react";
import type { TemplatePut } from "tessera-sdk";
import { type Setting, useRegistry } from "../../parts/limits/registry";
import { KEY_SETTINGS, splitDescription, titleOfSetting, titleOfValue } from "../../parts/limits/settingWords";
import { Details } from "../../ui/Details";
import { Form } from "../../ui/Form";
import { Checkbox, SelectField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Section } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { useWriter, type Version, WRITE_SCOPE } from "./versions";

const GRID = "grid gap-x-8 gap-y-5 md:grid-cols-2";

interface Draft {
  /** The version at the first change. */
  base: Version;
  /** A setting that each tenant decides is empty or absent. */
  settings: Readonly<Record<string, string>>;
  adopt: boolean;
}

export function SettingsForm({ current }: { current: Version }): ReactNode {
  const { save, remember } = useWriter();
  const [edited, setEdited] = useState<Draft>();
  const draft = edited ?? { base: current, settings: current.data.settings, adopt: current.data.adopt };
  const chosen = Object.fromEntries(Object.entries(draft.settings).filter(([, value]) => value !== ""));
  const fieldOf = ({ name, description = "", values }: Setting): ReactNode => (
    <SelectField
      key={name}
      label={titleOfSetting(name)}
      hint={<Prose text={splitDescription(description).summary} />}
      pointer={`/settings/${name}`}
      choices={[
        { value: "", label: "Each tenant decides" },
        ...values.map((value) => ({ value, label: titleOfValue(name, value) })),
      ]}
      value={draft.settings[name] ?? ""}
      onChange={(value) => setEdited({ ...draft, settings: { ...draft.settings, [name]: value } })}
    />
  );
  // What the template sets is never folded away.
  const isShown = ({ name }: Setting): boolean => KEY_SETTINGS.includes(name) || name in draft.base.data.settings;
  return (
    <Section title="Settings" description="Tenants cannot change a setting that you choose here.">
      <Loaded read={useRegistry()}>
        {({ settings }) => (
          <Form
            submit="Save settings"
            needs={WRITE_SCOPE}
            hasStickyButtons={edited !== undefined}
            send={(api) => save(api, draft.base, { settings: chosen as TemplatePut["settings"], adopt: draft.adopt })}
            done="Settings saved."
            onDone={(written) => {
              remember(written);
              setEdited(undefined);
            }}
            onCancel={edited && (() => setEdited(undefined))}
          >
            <div className={GRID}>{settings.filter(isShown).map(fieldOf)}</div>
            <Details summary="Advanced settings">
              <div className={GRID}>{settings.filter((setting) => !isShown(setting)).map(fieldOf)}</div>
            </Details>
            <Checkbox
              label="Adopt objects of the same name"
              hint="A tenant's own policy, issuer, webhook or integration is replaced by the copy, and keeps its backlog. Otherwise that tenant fails."
              value={draft.adopt}
              onChange={(adopt) => setEdited({ ...draft, adopt })}
            />
          </Form>
        )}
      </Loaded>
    </Section>
  );
}
