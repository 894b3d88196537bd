import { type Read, useRead } from "../../api/read";

/** The settings and limits that this server knows. The console has no list of its own. */
export interface Registry {
  settings: readonly Setting[];
  limits: ReadonlyMap<string, LimitRule>;
}

export interface Setting {
  name: string;
  description: string | undefined;
  values: readonly string[];
  defaultValue: string | undefined;
}

export interface LimitRule {
  description: string | undefined;
  maximum: number | undefined;
}

/** The keywords of JSON Schema that the registry's schemas use. */
interface Schema {
  $ref?: string;
  description?: string;
  default?: string;
  enum?: readonly string[];
  maximum?: number;
  properties?: Readonly<Record<string, Schema>>;
}

interface OpenApiDocument {
  components: { schemas: Readonly<Record<string, Schema>> };
}

let known: Registry | undefined;

export function useRegistry(): Read<Registry> {
  // Each write makes everything be read again. This document is large, and only changes with the server.
  return useRead(["openapi"], async (_, signal) => (known ??= registryOf(await fetchDocument(signal))));
}

/** The SDK has no method for the document, which needs no key. */
async function fetchDocument(signal: AbortSignal): Promise<OpenApiDocument> {
  const response = await fetch("/openapi.json", { signal });
  if (!response.ok) throw new Error(`could not load the API description (status ${response.status})`);
  return response.json();
}

function registryOf({ components: { schemas } }: OpenApiDocument): Registry {
  const members = (name: string): [string, Schema][] => Object.entries(schemas[name]?.properties ?? {});
  const settings = members("TenantSettings").map(([name, own]): Setting => {
    const schema = { ...schemas[own.$ref?.split("/").at(-1) ?? ""], ...own };
    return { name, description: schema.description, values: schema.enum ?? [], defaultValue: schema.default };
  });
  const limits = members("PlanQuotas").map(([name, { description, properties }]): [string, LimitRule] => [
    name,
    { description, maximum: properties?.limit?.maximum },
  ]);
  return { settings, limits: new Map(limits) };
}
