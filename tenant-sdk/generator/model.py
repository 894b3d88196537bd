"""The operations of the API document, in a form that knows no language."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
DOCUMENT = ROOT / "openapi/tessera.v1.json"
MESSAGES_DOCUMENT = ROOT / "openapi/tessera.messages.v1.json"
JSON = "application/json"
EVENT_STREAM = "text/event-stream"
LAST_EVENT_ID = "Last-Event-ID"

Json = dict[str, Any]


class Unsupported(Exception):
    """The document has something that no method can be written for."""


@dataclass(frozen=True)
class Parameter:
    name: str
    place: str  # "path", "query" or "header"
    is_required: bool
    description: str
    kind: str  # "string", "date-time", "integer" or "boolean"
    choices: list[str]
    schema_name: str | None


@dataclass(frozen=True)
class Result:
    """What all successful responses of an operation have in common."""

    kind: str  # "nothing", "text", "list", "stream", "json", "versioned" (with an ETag), or "optional" (JSON or nothing)
    schema_name: str = ""  # of the body, or of the items of a list or a stream


@dataclass(frozen=True)
class Operation:
    name: str
    tag: str
    method: str
    path: str
    summary: str
    description: str
    parameters: list[Parameter]
    body_schema_name: str | None
    result: Result
    is_repeatable: bool  # whether it may be sent again after its response was lost
    is_resumable: bool  # whether it is a stream that takes `Last-Event-ID`, which is left out of `parameters`

    @property
    def needs_idempotency_key(self) -> bool:
        """Whether an SDK makes a random key if the caller gives none."""
        return self.method == "POST" and self.is_repeatable


@dataclass(frozen=True)
class Api:
    operations: list[Operation]  # of the REST API, under /v1
    document: Json
    messages_document: Json  # what nodes serve


def read_api() -> Api:
    document = json.loads(DOCUMENT.read_text())
    messages_document = json.loads(MESSAGES_DOCUMENT.read_text()) if MESSAGES_DOCUMENT.exists() else {}
    return Api(list(read_operations(document)), document, messages_document)


def read_operations(document: Json) -> Iterator[Operation]:
    for path, methods in document["paths"].items():
        if not path.startswith("/v1/"):
            continue
        for method, described in methods.items():
            try:
                yield read_operation(method.upper(), path, described, document["components"]["schemas"])
            except Unsupported as error:
                raise Unsupported(f"{described['operationId']}: {error}") from None


def read_operation(method: str, path: str, described: Json, schemas: Json) -> Operation:
    body = described.get("requestBody")
    parameters = [read_parameter(parameter, schemas) for parameter in described["parameters"]]
    return Operation(
        name=described["operationId"],
        tag=described["tags"][0],
        method=method,
        path=path,
        summary=described["summary"],
        description=described.get("description", ""),
        parameters=[parameter for parameter in parameters if parameter.name != LAST_EVENT_ID],
        body_schema_name=name_of(body["content"][JSON]["schema"]) if body else None,
        result=read_result(described),
        is_repeatable=described["x-repeatable"],
        is_resumable=any(parameter.name == LAST_EVENT_ID for parameter in parameters),
    )


def read_parameter(described: Json, schemas: Json) -> Parameter:
    schema = described["schema"]
    schema = next(form for form in schema.get("oneOf", [schema]) if form.get("type") != "null")
    schema_name = name_of(schema) if "$ref" in schema else None
    schema = schemas[schema_name] if schema_name else schema
    types = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    kind = "date-time" if schema.get("format") == "date-time" else next(name for name in types if name != "null")
    if kind not in ("string", "date-time", "integer", "boolean"):
        raise Unsupported(f"the parameter {described['name']} has the type {kind}")
    return Parameter(
        name=described["name"],
        place=described["in"],
        is_required=described.get("required", False),
        description=described["description"],
        kind=kind,
        choices=[choice for choice in schema.get("enum", []) if choice is not None],
        schema_name=schema_name,
    )


def read_result(described: Json) -> Result:
    if "x-list-of" in described:
        return Result("list", described["x-list-of"])
    responses = [response for status, response in described["responses"].items() if status.startswith("2")]
    bodies = [response["content"] for response in responses if "content" in response]
    if not bodies:
        return Result("nothing")
    if EVENT_STREAM in bodies[0]:
        return Result("stream", described.get("x-stream-of") or name_of(bodies[0][EVENT_STREAM]["schema"]))
    if all(JSON not in body for body in bodies):
        return Result("text")
    names = {name_of(body[JSON]["schema"]) for body in bodies}
    if len(names) > 1:
        raise Unsupported(f"its responses have several types: {sorted(names)}")
    if len(bodies) < len(responses):
        return Result("optional", names.pop())
    return Result("versioned" if all("ETag" in response["headers"] for response in responses) else "json", names.pop())


def name_of(schema: Json) -> str:
    if "$ref" not in schema:
        raise Unsupported("a body must have a named type")
    return str(schema["$ref"]).rsplit("/", 1)[-1]


def explanation(parameter: Parameter) -> str:
    text = " ".join(parameter.description.split()).rstrip(".") + "."
    if any(f"`{choice}`" not in text for choice in parameter.choices):
        text += " One of " + ", ".join(f"`{choice}`" for choice in parameter.choices) + "."
    return text
