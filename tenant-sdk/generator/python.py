"""Writes the models and the methods of the Python SDK."""

import json
import keyword
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from .model import Api, Operation, Parameter, Unsupported, explanation
from .schemas import (
    Alias,
    Choice,
    ListOf,
    MapOf,
    Member,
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

PACKAGE = Path("tenant-sdk/python/src/tessera_sdk")
FOLDER = PACKAGE / "_generated"
FOLDERS = [FOLDER]
MARK = "# Written by tenant-sdk/generate. Do not edit.\n"
WIDTH = 120
INDENT = "    "

SCALARS = {"string": "str", "integer": "int", "number": "float", "boolean": "bool", "null": "None", "any": "Any"}
PARAMETERS = SCALARS | {"date-time": "datetime | str"}

# The methods that publish take a topic and a payload of text or bytes, and the other members of these models as keywords.
OPTIONS = {"NewMessage": "MessageOptions", "NewRequest": "RequestOptions"}
NO_OPTIONS = ("topic", "payload", "payload_base64")

# For each kind of result that one response holds: its type, and the function that reads it.
RESPONSES = {
    "nothing": ("Response[None]", "read_nothing"),
    "json": ("Response[{}]", "read_json"),
    "versioned": ("Versioned[{}]", "read_versioned"),
    "optional": ("Response[{} | None]", "read_optional"),
}

# For each other kind: its class, which sends nothing until it is used.
ITERABLES = {"list": "Pager", "text": "Download", "stream": "EventStream"}

MODELS_HEAD = '''\
"""The JSON values of the API. At run time they are plain dictionaries, which may have members that are not listed here."""

from datetime import datetime
from typing import Any, Literal, NotRequired, TypedDict


class Page[Item](TypedDict):
    """One page of a list."""

    data: list[Item]
    """The items. A page may be empty and still have a cursor."""
    next_cursor: NotRequired[str | None]
    """Where the next page begins. `None` on the last page."""
'''

OPERATIONS_HEAD = '''\
"""A method for each operation of the REST API."""

from datetime import datetime
from typing import Literal, Unpack

from tessera_sdk import models
from tessera_sdk._call import Call
from tessera_sdk._download import {prefix}Download
from tessera_sdk._pager import {prefix}Pager
from tessera_sdk._response import Response, Versioned, read_json, read_nothing, read_optional, read_versioned
from tessera_sdk._stream import {prefix}EventStream
from tessera_sdk._transport import {prefix}Transport


class {prefix}Operations:
    _transport: {prefix}Transport
'''


def files(api: Api) -> dict[Path, str]:
    bodies = {operation.body_schema_name for operation in api.operations} | OPTIONS.keys()
    models = {name: as_body(model) if name in bodies else model for name, model in read_models(api).items()}
    options = [options_of(model) for name in OPTIONS if isinstance(model := models.get(name), Record)]
    secrets = json.dumps(secret_members(api, models))
    return {
        PACKAGE / "models.py": MARK + MODELS_HEAD + "".join(f"\n\n{model_text(model)}" for model in [*models.values(), *options]),
        FOLDER / "__init__.py": MARK,
        FOLDER
        / "secrets.py": f'{MARK}"""The members of responses that hold a secret."""\n\nSECRET_MEMBERS = frozenset({secrets})\n',
        FOLDER / "operations.py": operations_text(api, models, ""),
        FOLDER / "async_operations.py": operations_text(api, models, "Async"),
    }


def as_body(model: Model) -> Model:
    """A body also takes times and bytes, which the SDK writes as text."""
    if not isinstance(model, Record):
        return model
    further = {member.name: "datetime" for member in model.members if member.is_time}
    further |= dict.fromkeys(model.binary_members(), "bytes")
    members = [
        replace(one, type=OneOf((Named(further[one.name]), one.type))) if one.name in further else one for one in model.members
    ]
    return replace(model, members=tuple(members))


def options_of(record: Record) -> Record:
    members = tuple(member for member in record.members if member.name not in NO_OPTIONS)
    description = f"The members of `{record.name}` besides its topic and its payload."
    return replace(record, name=OPTIONS[record.name], description=description, members=members)


def model_text(model: Model) -> str:
    if isinstance(model, Alias):
        # A `type` statement would hide the values of a `Literal` from `typing.get_args`.
        return f"{model.name} = {type_text(model.type)}\n{doc([model.description])}"
    if all(member.name.isidentifier() and not keyword.iskeyword(member.name) for member in model.members):
        members = "".join(f"{member.name}: {member_type(member)}\n{doc([member.description])}" for member in model.members)
        return f"class {model.name}(TypedDict):\n" + textwrap.indent(f"{doc([model.description])}\n{members}", INDENT)
    members = "".join(f'{INDENT * 2}"{member.name}": {member_type(member)},\n' for member in model.members)
    return f'{model.name} = TypedDict(\n{INDENT}"{model.name}",\n{INDENT}{{\n{members}{INDENT}}},\n)\n{doc([model.description])}'


def member_type(member: Member) -> str:
    return type_text(member.type) if member.is_required else f"NotRequired[{type_text(member.type)}]"


def type_text(type_: Type) -> str:
    match type_:
        case Scalar(kind):
            return SCALARS[kind]
        case Choice(values):
            return f"Literal[{', '.join(json.dumps(value) if isinstance(value, str) else repr(value) for value in values)}]"
        case Named(name):
            return name
        case ListOf(item):
            return f"list[{type_text(item)}]"
        case MapOf(value):
            return f"dict[str, {type_text(value)}]"
        case OneOf(cases):
            return " | ".join(map(type_text, cases))


def operations_text(api: Api, models: dict[str, Model], prefix: str) -> str:
    methods = [Method(api, models, operation, prefix).definition() for operation in api.operations]
    return MARK + OPERATIONS_HEAD.format(prefix=prefix) + "".join("\n" + textwrap.indent(method, INDENT) for method in methods)


@dataclass(frozen=True)
class Method:
    """The parts of the path are positional. All other parameters, and the members of the body, are keywords."""

    api: Api
    models: dict[str, Model]
    operation: Operation
    prefix: str  # of the names of classes: "Async", or nothing

    def definition(self) -> str:
        operation = self.operation
        is_coroutine = bool(self.prefix) and operation.result.kind in RESPONSES
        start = f"{'async ' if is_coroutine else ''}def {operation.name}("
        body = self.docstring() + listing("call = Call(", self.call_arguments(), ")", WIDTH - 8)
        body += f"\nreturn {'await ' if is_coroutine else ''}{self.expression()}\n"
        return listing(start, self.arguments(), f") -> {self.returned()}:", WIDTH - 4) + "\n" + textwrap.indent(body, INDENT)

    def arguments(self) -> list[str]:
        parameters = self.operation.parameters
        positional = [argument(parameter) for parameter in parameters if parameter.place == "path"]
        positional += [f"body: models.{self.operation.body_schema_name}"] if self.has_free_body() else []
        keywords = [argument(parameter) for parameter in parameters if parameter.place != "path"]
        keywords += ["last_event_id: str | None = None"] if self.operation.is_resumable else []
        return ["self", *positional, *(["/"] if positional else []), *(["*"] if keywords else []), *keywords, *self.body()]

    def has_free_body(self) -> bool:
        """Whether the caller names the members of the body. As keywords, they could be taken for parameters."""
        name = self.operation.body_schema_name
        return name is not None and not isinstance(self.models[name], Record)

    def body(self) -> list[str]:
        name = self.operation.body_schema_name
        if not name or not isinstance(record := self.models[name], Record):
            return []
        keywords = {snake(parameter.name) for parameter in self.operation.parameters if parameter.place != "path"}
        if both := keywords & {member.name for member in record.members}:
            raise Unsupported(f"{self.operation.name}: {', '.join(sorted(both))} is a parameter and a member of the body")
        return [f"**body: Unpack[models.{name}]"]

    def docstring(self) -> str:
        operation = self.operation
        explained = [(snake(parameter.name), explanation(parameter)) for parameter in operation.parameters]
        explained += [("last_event_id", "The stream begins after this position.")] if operation.is_resumable else []
        body = "body" if self.has_free_body() else "**body"
        explained += [(body, f"The members of `{operation.body_schema_name}`.")] if operation.body_schema_name else []
        lines = ["", "Args:"] if explained else []
        for name, text in explained:
            lines += textwrap.wrap(f"{name}: {text}", WIDTH - 8, initial_indent=INDENT, subsequent_indent=INDENT * 2)
        return doc([operation.summary, operation.description, f"`{operation.method} {operation.path}`"], lines)

    def call_arguments(self) -> list[str]:
        operation = self.operation
        path = [snake(part[1:-1]) if part.startswith("{") else f'"{part}"' for part in operation.path.split("/")[1:]]
        arguments = [f'"{operation.method}"', listing("(", path, ")", WIDTH - 13)]
        if query := [f'"{one.name}": {snake(one.name)}' for one in operation.parameters if one.place == "query"]:
            arguments.append(listing("query={", query, "}", WIDTH - 13))
        arguments += [f"{snake(one.name)}={snake(one.name)}" for one in operation.parameters if one.place == "header"]
        arguments += ["body=body"] if operation.body_schema_name else []
        return [*arguments, f"is_repeatable={operation.is_repeatable}"]

    def expression(self) -> str:
        kind = self.operation.result.kind
        if kind in RESPONSES:
            return f"self._transport.send(call, {RESPONSES[kind][1]})"
        resumption = ", is_resumable=True, last_event_id=last_event_id" if self.operation.is_resumable else ""
        return f"{self.prefix}{ITERABLES[kind]}(self._transport, call{resumption})"

    def returned(self) -> str:
        result = self.operation.result
        value = f"models.{result.schema_name}"
        if result.kind in RESPONSES:
            return RESPONSES[result.kind][0].format(value)
        if result.kind == "list":
            value += f", models.{own_page_name(self.api, self.operation) or f'Page[{value}]'}"
        return self.prefix + ITERABLES[result.kind] + (f"[{value}]" if result.schema_name else "")


def argument(parameter: Parameter) -> str:
    type_ = type_text(Choice(tuple(parameter.choices))) if parameter.choices else PARAMETERS[parameter.kind]
    return f"{snake(parameter.name)}: {type_}" + ("" if parameter.is_required else " | None = None")


def snake(name: str) -> str:
    name = name.lower().replace("-", "_")
    return f"{name}_" if keyword.iskeyword(name) else name


def listing(start: str, items: list[str], end: str, width: int) -> str:
    """The items on one line if they fit, and otherwise each on its own."""
    line = start + ", ".join(items) + end
    if len(line) <= width and "\n" not in line:
        return line
    return f"{start}\n" + "".join(textwrap.indent(f"{item},\n", INDENT) for item in items) + end


def doc(texts: Iterable[str], further_lines: Iterable[str] = ()) -> str:
    text = "\n".join([*wrap(texts, WIDTH - 14), *further_lines]).replace("\\", "\\\\").replace('"""', '\\"\\"\\"')
    if not text:
        return ""
    return f'"""{text}\n"""\n' if "\n" in text or text.endswith('"') else f'"""{text}"""\n'
