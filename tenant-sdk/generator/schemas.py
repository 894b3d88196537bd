"""The schemas of both API documents as types, for the languages whose models are plain JSON values."""

import re
import textwrap
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from .model import JSON, Api, Json, Operation, Unsupported, name_of

SECRET = "Secret"
PAGE_PREFIX = "Page_"


@dataclass(frozen=True)
class Scalar:
    kind: str  # "string", "integer", "number", "boolean", "null" or "any"


@dataclass(frozen=True)
class Choice:
    values: tuple[str | int | bool, ...]


@dataclass(frozen=True)
class Named:
    name: str


@dataclass(frozen=True)
class ListOf:
    item: Type


@dataclass(frozen=True)
class MapOf:
    value: Type


@dataclass(frozen=True)
class OneOf:
    cases: tuple[Type, ...]


Type = Scalar | Choice | Named | ListOf | MapOf | OneOf


@dataclass(frozen=True)
class Member:
    name: str
    type: Type
    is_required: bool
    description: str
    is_time: bool


@dataclass(frozen=True)
class Record:
    name: str
    description: str
    members: tuple[Member, ...]
    is_open: bool  # whether a request may have further members

    def binary_members(self) -> list[str]:
        """The members of text that have a twin in Base64, in which an SDK sends bytes."""
        return [member.name.removesuffix("_base64") for member in self.members if member.name.endswith("_base64")]


@dataclass(frozen=True)
class Alias:
    name: str
    description: str
    type: Type


Model = Record | Alias


def read_models(api: Api) -> dict[str, Model]:
    """Each model comes after those that it uses. `Page_…` is left out, because each SDK has one generic type for it."""
    models: dict[str, Model] = {}
    for document in (api.document, api.messages_document):
        schemas = document.get("components", {}).get("schemas", {})
        for name, schema in sorted(schemas.items()):
            if name.startswith(PAGE_PREFIX):
                continue
            try:
                model = read_model(name, schema, schemas)
            except Unsupported as error:
                raise Unsupported(f"the schema {name}: {error}") from None
            models[name] = merged(models[name], model) if name in models else model
    return {name: models[name] for name in with_used(models, models)}


def read_model(name: str, schema: Json, schemas: Json) -> Model:
    description = schema.get("description", "")
    if "properties" in schema or "allOf" in schema:
        return Record(name, description, tuple(read_members(schema, schemas)), schema.get("additionalProperties") is True)
    return Alias(name, description, read_type(schema))


def read_members(schema: Json, schemas: Json) -> Iterator[Member]:
    for part in schema.get("allOf", []):
        yield from read_members(schemas[name_of(part)] if "$ref" in part else part, schemas)
    for name, member in schema.get("properties", {}).items():
        description = next((form["description"] for form in [member, *member.get("oneOf", [])] if "description" in form), "")
        yield Member(
            name, read_type(member), name in schema.get("required", []), description, member.get("format") == "date-time"
        )


def read_type(schema: Json) -> Type:
    if "$ref" in schema and "enum" not in schema:
        return Named(name_of(schema))
    if "enum" in schema:
        choice = Choice(tuple(value for value in schema["enum"] if value is not None))
        return OneOf((choice, Scalar("null"))) if None in schema["enum"] else choice
    if cases := schema.get("oneOf") or schema.get("anyOf"):
        return one_of(map(read_type, cases))
    kind = schema.get("type", "any")
    if isinstance(kind, list):
        return one_of(read_type(schema | {"type": one}) for one in kind)
    if kind == "array":
        return ListOf(read_type(schema.get("items", {})))
    if "properties" in schema or "allOf" in schema:
        raise Unsupported("an object with members must have a name")
    if kind == "object":
        values = schema.get("additionalProperties")
        return MapOf(read_type(values if isinstance(values, dict) else {}))
    return Scalar(kind)


def one_of(cases: Iterable[Type]) -> OneOf:
    return OneOf(tuple(sorted(cases, key=lambda case: case == Scalar("null"))))


def merged(first: Model, second: Model) -> Model:
    """One model for a name that both documents have. A member of only the second one is optional."""
    if not isinstance(first, Record) or not isinstance(second, Record):
        return first
    known = {member.name for member in first.members}
    further = [replace(member, is_required=False) for member in second.members if member.name not in known]
    return replace(first, members=(*first.members, *further))


def with_used(names: Iterable[str], models: dict[str, Model], users: tuple[str, ...] = ()) -> list[str]:
    """These names and those that they use, the used ones first."""
    ordered: dict[str, None] = {}
    for name in names:
        if name in users:
            raise Unsupported(f"the schema {name}, which contains itself")
        model = models[name]
        types = [member.type for member in model.members] if isinstance(model, Record) else [model.type]
        used = [found for one in types for found in names_in(one)]
        ordered |= dict.fromkeys([*with_used(used, models, (*users, name)), name])
    return list(ordered)


def names_in(type_: Type) -> list[str]:
    match type_:
        case Named(name):
            return [name]
        case ListOf(inner) | MapOf(inner):
            return names_in(inner)
        case OneOf(cases):
            return [name for case in cases for name in names_in(case)]
        case _:
            return []


def secret_members(api: Api, models: dict[str, Model]) -> list[str]:
    """The names of the members of responses that hold a secret."""
    returned = with_used({operation.result.schema_name for operation in api.operations} - {""}, models)
    records = [model for name in returned if isinstance(model := models[name], Record)]
    return sorted({member.name for record in records for member in record.members if SECRET in names_in(member.type)})


def own_page_name(api: Api, operation: Operation) -> str | None:
    """The schema of the pages of a list, if they have more members than the generic page."""
    response = api.document["paths"][operation.path]["get"]["responses"]["200"]
    name = name_of(response["content"][JSON]["schema"])
    return None if name.startswith(PAGE_PREFIX) else name


def wrap(texts: Iterable[str], width: int) -> list[str]:
    """The lines of these paragraphs and lists, wrapped anew, with an empty line between paragraphs."""
    lines: list[str] = []
    for paragraph in "\n\n".join(filter(None, texts)).split("\n\n"):
        lines += [""] if lines else []
        for item in re.split(r"\n(?=- )", paragraph):
            indent = "  " if item.startswith("- ") else ""
            lines += textwrap.wrap(" ".join(item.split()), width, subsequent_indent=indent, break_on_hyphens=False)
    return lines
