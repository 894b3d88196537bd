import { type ReactNode, useId, useState } from "react";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
import type { Setting } from "../../parts/limits/registry";
import { KEY_SETTINGS, splitDescription, titleOfSetting, titleOfValue } from "../../parts/limits/settingWords";
import { TemplateName } from "../../parts/templates/Managed";
import { Badge } from "../../ui/Badge";
import { Details } from "../../ui/Details";
import { FieldNotes } from "../../ui/Field";
import { Form, useFieldError } from "../../ui/Form";
import { Select } from "../../ui/fields";
import { Prose } from "../../ui/Prose";
import { SettingRow, SettingRows } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

/** The settings that the user has chosen, and the ETag at the first choice. */
interface Draft {
  settings: Record<string, string>;
  ifMatch: string;
}

/** Has a field for each setting of the registry. Only what the user has chosen is sent. */
export function MqttSettingsForm({
  settings,
  tenant,
  etag,
}: TenantProps & { settings: readonly Setting[] }): ReactNode {
  const [draft, setDraft] = useState<Draft>();
  const saved: Record<string, string | undefined> = { ...tenant.settings };
  const choose = (name: string, value: string): void =>
    setDraft({ ifMatch: draft?.ifMatch ?? etag, settings: { ...draft?.settings, [name]: value } });
  const fieldOf = (setting: Setting): ReactNode => (
    <SettingField
      key={setting.name}
      setting={setting}
      saved={saved[setting.name] ?? setting.defaultValue ?? ""}
      managedBy={tenant.managed_settings?.includes(setting.name) ? tenant.template : undefined}
      chosen={draft?.settings[setting.name]}
      onChange={(value) => choose(setting.name, value)}
    />
  );
  const important = KEY_SETTINGS.flatMap((key) => settings.filter(({ name }) => name === key));
  const advanced = settings.filter((setting) => !important.includes(setting));
  return (
    <Form
      submit="Save settings"
      needs="tenants:write"
      hasStickyButtons={draft !== undefined}
      send={(api) =>
        api.patchTenant(tenant.id, { settings: draft?.settings ?? {} }, { ...APPLIED, ifMatch: draft?.ifMatch ?? etag })
      }
      done="Settings saved."
      onDone={(written) => {
        rememberTenant(written);
        setDraft(undefined);
      }}
      onCancel={draft && (() => setDraft(undefined))}
    >
      <SettingRows>{important.map(fieldOf)}</SettingRows>
      <Details summary="Advanced settings">
        <SettingRows>{advanced.map(fieldOf)}</SettingRows>
      </Details>
    </Form>
  );
}

interface FieldProps {
  setting: Setting;
  saved: string;
  chosen: string | undefined;
  /** The template that decides it. */
  managedBy: string | null | undefined;
  onChange: (value: string) => void;
}

function SettingField({ setting, saved, chosen = saved, managedBy, onChange }: FieldProps): ReactNode {
  const { name, description = "", values, defaultValue } = setting;
  const { summary, protocol } = splitDescription(description);
  const id = useId();
  const error = useFieldError(`/settings/${name}`);
  const mayWrite = useHasScope("tenants:write");
  const choices = values.map((value) => ({
    value,
    label: titleOfValue(name, value) + (value === defaultValue ? " (default)" : ""),
  }));
  const title = (
    <span className="flex h-5 items-center gap-2">
      <label htmlFor={id}>{titleOfSetting(name)}</label>
      {chosen !== saved && <Badge tone="info">Unsaved</Badge>}
    </span>
  );
  const select = (
    <Select
      id={id}
      aria-describedby={`${id}-description ${id}-error`}
      aria-invalid={error !== undefined}
      disabled={!mayWrite || Boolean(managedBy)}
      className="w-full sm:w-72"
      choices={choices}
      value={chosen}
      onChange={onChange}
    />
  );
  return (
    <SettingRow title={title} control={select}>
      <p id={`${id}-description`}>
        <Prose text={summary} />
      </p>
      {managedBy && (
        <p className="text-ink">
          Managed by the template <TemplateName name={managedBy} tab="settings" />.
        </p>
      )}
      {protocol && (
        <Details summary="Protocol details">
          <p>
            <Prose text={protocol} />
          </p>
        </Details>
      )}
      <FieldNotes id={`${id}-error`} error={error} />
    </SettingRow>
  );
}
