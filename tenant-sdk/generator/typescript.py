"""Writes the models and the methods of the TypeScript SDK."""

import json
import re
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from .model import Api, Operation, Parameter, explanation
from .schemas import (
    Alias,
    Choice,
    ListOf,
    MapOf,
    Model,
    Named,
    OneOf,
    Record,
    Scalar,
    Type,
    own_page_name,
    read_models,
    secret_members,
    wrap,
)

FOLDER = Path("tenant-sdk/typescript/src/generated")
FOLDERS = [FOLDER]
MARK = "// Written by tenant-sdk/generate. Do not edit.\n\n"
WIDTH = 120

SCALARS = {"integer": "number", "any": "unknown"}
PARAMETERS = {"integer": "number", "date-time": "Date | string"}

# For each kind of result: its type, and the expression that makes it from `call`.
RESULTS = {
    "nothing": ("Promise<Result<undefined>>", "this.#transport.nothing(call)"),
    "json": ("Promise<Result<{}>>", "this.#transport.json(call)"),
    "versioned": ("Promise<Versioned<{}>>", "this.#transport.versioned(call)"),
    "optional": ("Promise<Result<{} | undefined>>", "this.#transport.optional(call)"),
    "list": ("Pager<{}>", "new Pager(this.#transport, call)"),
    "text": ("Download", "new Download(this.#transport, call)"),
    "stream": ("Promise<EventStream<{}>>", "EventStream.open(this.#transport, call, {})"),
}

OPERATIONS_HEAD = """\
import type { WithDates, WithPayload } from "../body.js";
import type { Call, CallOptions } from "../call.js";
import { Download } from "../download.js";
import { Pager } from "../pager.js";
import { EventStream, type ResumeOptions } from "../stream.js";
import type { Result, Transport, Versioned } from "../transport.js";
import type * as models from "./models.js";

/** A method for each operation of the REST API. */
export class Operations {
  readonly #transport: Transport;

  protected constructor(transport: Transport) {
    this.#transport = transport;
  }
"""


def files(api: Api) -> dict[Path, str]:
    models = read_models(api)
    methods = [Method(api, models, operation) for operation in api.operations]
    return {
        FOLDER / "models.ts": MARK + "\n".join(model_text(model) for _, model in sorted(models.items())),
        FOLDER / "operations.ts": MARK
        + OPERATIONS_HEAD
        + "".join("\n" + textwrap.indent(method.definition(), "  ") for method in methods)
        + "}\n"
        + "".join(method.options_interface() for method in methods),
        FOLDER / "secrets.ts": MARK
        + doc(["The members of responses that hold a secret."])
        + f"export const SECRET_MEMBERS: ReadonlySet<string> = new Set({json.dumps(secret_members(api, models))});\n",
    }


def model_text(model: Model) -> str:
    if isinstance(model, Alias):
        return f"{doc([model.description])}export type {model.name} = {type_text(model.type)};\n"
    members = [member_text(one.name, type_text(one.type), one.is_required, one.description) for one in model.members]
    members += ["[member: string]: unknown;\n"] if model.is_open else []
    return f"{doc([model.description])}export interface {model.name} {{\n{textwrap.indent(''.join(members), '  ')}}}\n"


def member_text(name: str, type_: str, is_required: bool, description: str) -> str:
    return doc([description]) + (f"{key(name)}: {type_};\n" if is_required else f"{key(name)}?: {type_} | undefined;\n")


def type_text(type_: Type) -> str:
    match type_:
        case Scalar(kind):
            return SCALARS.get(kind, kind)
        case Choice(values):
            return " | ".join(map(json.dumps, values))
        case Named(name):
            return name
        case ListOf(item):
            return f"({type_text(item)})[]" if " " in type_text(item) else f"{type_text(item)}[]"
        case MapOf(value):
            return f"Record<string, {type_text(value)}>"
        case OneOf(cases):
            return " | ".join(map(type_text, cases))


@dataclass(frozen=True)
class Method:
    """Its arguments are what the path and the query require, the body, and an object with all else."""

    api: Api
    models: dict[str, Model]
    operation: Operation

    def definition(self) -> str:
        operation = self.operation
        arguments = [f"{camel(parameter.name)}: {parameter_type(parameter)}" for parameter in self.positional()]
        arguments += [f"body: {self.body_type()}"] if operation.body_schema_name else []
        arguments += [f"options: {self.options_name()}" + ("" if any(one.is_required for one in self.options()) else " = {}")]
        explained = "\n\n".join(f"@param {camel(parameter.name)} {explanation(parameter)}" for parameter in self.positional())
        returned, expression = RESULTS[operation.result.kind]
        resumption = "{ lastEventId: options.lastEventId }" if operation.is_resumable else "undefined"
        return (
            doc([operation.summary, operation.description, f"`{operation.method} {operation.path}`", explained])
            + listing(f"{camel(operation.name)}(", arguments, f"): {returned.format(self.value_type())} {{", WIDTH - 2)
            + "\n  const call: Call = {\n"
            + "".join(textwrap.indent(f"{member},\n", "    ") for member in self.call_members())
            + f"  }};\n  return {expression.format(resumption)};\n}}\n"
        )

    def body_type(self) -> str:
        """A body also takes times and bytes, which the SDK writes as text."""
        model = self.models[self.operation.body_schema_name or ""]
        text = f"models.{model.name}"
        if not isinstance(model, Record):
            return text
        if times := tuple(member.name for member in model.members if member.is_time):
            text = f"WithDates<{text}, {type_text(Choice(times))}>"
        return f"WithPayload<{text}>" if model.binary_members() else text

    def call_members(self) -> list[str]:
        operation = self.operation
        path = [camel(part[1:-1]) if part.startswith("{") else f'"{part}"' for part in operation.path.split("/")[1:]]
        members = [f'method: "{operation.method}"', listing("path: [", path, "]", WIDTH - 7)]
        if query := [f"{key(one.name)}: {self.value(one)}" for one in operation.parameters if one.place == "query"]:
            query = [re.sub(r"^(\w+): \1$", r"\1", pair) for pair in query]
            members.append(listing("query: { ", query, " }", WIDTH - 7))
        members += [f"{camel(one.name)}: {self.value(one)}" for one in operation.parameters if one.place == "header"]
        members += ["body"] if operation.body_schema_name else []
        return [*members, f"isRepeatable: {json.dumps(operation.is_repeatable)}", "signal: options.signal"]

    def options_interface(self) -> str:
        if not self.options():
            return ""
        members = [member_text(camel(one.name), parameter_type(one), one.is_required, explanation(one)) for one in self.options()]
        return (
            f"\n/** The options of {{@link Operations.{camel(self.operation.name)}}}. */\n"
            + f"export interface {self.options_name()} extends {self.options_base()} {{\n"
            + f"{textwrap.indent(''.join(members), '  ')}}}\n"
        )

    def options_name(self) -> str:
        return self.operation.name.title().replace("_", "") + "Params" if self.options() else self.options_base()

    def options_base(self) -> str:
        return "ResumeOptions" if self.operation.is_resumable else "CallOptions"

    def positional(self) -> list[Parameter]:
        return [one for place in ("path", "query") for one in self.operation.parameters if one.place == place and one.is_required]

    def options(self) -> list[Parameter]:
        return [parameter for parameter in self.operation.parameters if parameter not in self.positional()]

    def value(self, parameter: Parameter) -> str:
        return camel(parameter.name) if parameter in self.positional() else f"options.{camel(parameter.name)}"

    def value_type(self) -> str:
        page = own_page_name(self.api, self.operation) if self.operation.result.kind == "list" else None
        return f"models.{self.operation.result.schema_name}" + (f", models.{page}" if page else "")


def parameter_type(parameter: Parameter) -> str:
    return type_text(Choice(tuple(parameter.choices))) if parameter.choices else PARAMETERS.get(parameter.kind, parameter.kind)


def camel(name: str) -> str:
    first, *others = re.split("[-_]", name.lower())
    return first + "".join(word.title() for word in others)


def key(name: str) -> str:
    return name if name.isidentifier() else json.dumps(name)


def listing(start: str, items: list[str], end: str, width: int) -> str:
    """The items on one line if they fit, and otherwise each on its own."""
    line = start + ", ".join(items) + end
    return line if len(line) <= width else start.rstrip() + "\n" + "".join(f"  {item},\n" for item in items) + end.lstrip()


def doc(texts: Iterable[str]) -> str:
    lines = wrap((text.replace("*/", "*\\/") for text in texts), WIDTH - 9)
    lines = [line for line, before in zip(lines, ["", *lines], strict=False) if line or not before.startswith("@param")]
    if len(lines) <= 1:
        return "".join(f"/** {line} */\n" for line in lines)
    return "/**\n" + "".join(f" * {line}".rstrip() + "\n" for line in lines) + " */\n"
