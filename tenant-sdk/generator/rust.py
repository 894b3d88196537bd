"""Writes the Rust SDK's methods. Their types are those of api-types."""

import re
import subprocess
import tempfile
import textwrap
from dataclasses import dataclass
from pathlib import Path

from .model import ROOT, Api, Operation, Parameter, Unsupported, explanation

API_TYPES = ROOT / "libs/api-types/src"
MODULE = Path("tenant-sdk/rust/src/rest/generated")
FOLDERS = [MODULE]
MARK = "// Written by tenant-sdk/generate. Do not edit.\n"
KEYWORDS = {"as", "for", "in", "match", "move", "ref", "type", "use", "where"}

# Schemas that only narrow another one, whose type they share.
NARROWED = {"OrganizationKeyCreate": "ApiKeyCreate", "PlatformKeyCreate": "ApiKeyCreate"}

# Parameters that `Call` has a method for, with the trait that enables it.
TRAITS = {
    "wait": "TakesWait",
    "If-Match": "TakesIfMatch",
    "If-None-Match": "TakesIfNoneMatch",
    "Idempotency-Key": "TakesIdempotencyKey",
}

# For each kind of result that a `Call` gives: its type, and the function that reads it.
CALLS = {
    "nothing": ("()", "|_| Ok(())"),
    "json": ("{}", "Response::json"),
    "versioned": ("Versioned<{}>", "Response::versioned"),
    "optional": ("Option<{}>", "Response::optional_json"),
}

# What a file may use: other crates, then modules of the SDK.
IMPORTS = [
    {"reqwest": ["Method"], "time": ["OffsetDateTime"]},
    {
        "crate::rest::api": ["Api"],
        "crate::rest::call": ["Call", *TRAITS.values()],
        "crate::rest::client": ["Response"],
        "crate::rest::download": ["Download"],
        "crate::rest::event_stream": ["EventStream", "Resumable"],
        "crate::rest::listing": ["Listing"],
        "crate::rest::path": ["PathAndQuery", "query_text", "query_time"],
        "crate::rest::versioned": ["Versioned"],
        "crate": ["types"],
    },
]


def files(api: Api) -> dict[Path, str]:
    """A module for each tag, and the module that holds them."""
    operations, types = api.operations, read_types()
    modules = {tag: tag.replace(" ", "_").replace("-", "_") for tag in sorted({operation.tag for operation in operations})}
    texts = {
        MODULE / f"{module}.rs": module_text(tag, [Method(one, types) for one in operations if one.tag == tag])
        for tag, module in modules.items()
    }
    texts[MODULE.with_suffix(".rs")] = (
        "//! A type for each operation. It gives the result of a method of [`Api`](super::Api) its optional parameters.\n\n"
        + f"{MARK}\n"
        + "".join(f"mod {module};\n" for module in modules.values())
        + "\n"
        + "".join(f"pub use {module}::*;\n" for module in modules.values())
    )
    return rustfmt(texts)


def read_types() -> dict[str, str]:
    """The type of api-types for each schema. Of two types for one schema, the one with `as = Schema` has all members."""
    exports = " ".join(re.findall(r"^pub use [^;]+;", (API_TYPES / "lib.rs").read_text(), re.M))
    types = {name: f"types::{name}" for name in re.findall(r"\b[A-Z]\w*", exports)}
    sources = "".join(file.read_text() for file in sorted(API_TYPES.rglob("*.rs")))
    for schema, name in re.findall(r"#\[schema\(\s*as = (\w+).*?^pub (?:struct|enum) (\w+)", sources, re.M | re.S):
        types[schema] = f"types::{name}"
    return types | {narrowed: types[schema] for narrowed, schema in NARROWED.items()}


@dataclass(frozen=True)
class Method:
    operation: Operation
    types: dict[str, str]

    def definition(self) -> str:
        operation = self.operation
        required = [parameter for parameter in operation.parameters if parameter.is_required]
        required.sort(key=lambda parameter: ["path", "query", "header"].index(parameter.place))
        arguments = [f"{identifier(parameter.name)}: {self.argument(parameter)[0]}" for parameter in required]
        if operation.body_schema_name:
            arguments.append(f"body: &{self.type_of(operation.body_schema_name)}")
        explained = "\n".join(f"- `{identifier(parameter.name)}`: {explanation(parameter)}" for parameter in required)
        segments = [identifier(part[1:-1]) if part.startswith("{") else f'"{part}"' for part in operation.path.split("/")[1:]]
        return (
            doc_comment(operation.summary, operation.description, f"`{operation.method} {operation.path}`", explained)
            + f"pub fn {operation.name}({', '.join(['self', *arguments])}) -> {self.returned()} {{\n"
            + f"let path = PathAndQuery::new(&[{', '.join(segments)}]);\n"
            + self.constructor()
            + "".join(self.setting(parameter) for parameter in required if parameter.place != "path")
            + "\n}\n"
        )

    def marker(self) -> str:
        """The operation's own type, and its optional parameters."""
        operation, marker = self.operation, self.marker_name()
        text = f"/// The operation [`Api::{operation.name}`].\n#[derive(Debug)]\npub enum {marker} {{}}\n\n"
        if operation.is_resumable:
            text += f"impl Resumable for {marker} {{}}\n"
        setters = []
        for parameter in operation.parameters:
            is_paging = operation.result.kind == "list" and parameter.name in ("limit", "cursor")
            if parameter.name in TRAITS:
                text += f"impl {TRAITS[parameter.name]} for {marker} {{}}\n"
            elif parameter.place == "query" and not parameter.is_required and not is_paging:
                setters.append(self.setter(parameter))
        return text + (f"\nimpl {self.returned()} {{\n" + "\n".join(setters) + "}\n" if setters else "")

    def marker_name(self) -> str:
        return self.operation.name.title().replace("_", "")

    def returned(self) -> str:
        result = self.operation.result
        value = self.type_of(result.schema_name) if result.schema_name else ""
        if result.kind == "list":
            return f"Listing<{value}, {self.marker_name()}>"
        if result.kind == "stream":
            return f"EventStream<{value}, {self.marker_name()}>"
        if result.kind == "text":
            return f"Download<{self.marker_name()}>"
        return f"Call<{CALLS[result.kind][0].format(value)}, {self.marker_name()}>"

    def constructor(self) -> str:
        operation = self.operation
        if operation.result.kind not in CALLS:
            return f"{self.returned().split('<')[0]}::new(self.client, path)" + (".resumable()" if operation.is_resumable else "")
        return (
            f"Call::new(self.client, Method::{operation.method}, path, {CALLS[operation.result.kind][1]})"
            + (".body(body)" if operation.body_schema_name else "")
            + ("" if operation.is_repeatable else ".at_most_once()")
        )

    def setter(self, parameter: Parameter) -> str:
        name = identifier(parameter.name)
        signature = f"pub fn {name}(self, {name}: {self.argument(parameter)[0]}) -> Self"
        return f"{doc_comment(explanation(parameter))}{signature} {{ self{self.setting(parameter)} }}\n"

    def setting(self, parameter: Parameter) -> str:
        if parameter.place == "header":
            return f".{identifier(parameter.name)}({identifier(parameter.name)})"
        return f'.with("{parameter.name}", {self.argument(parameter)[1]})'

    def argument(self, parameter: Parameter) -> tuple[str, str]:
        """The type of a parameter, and the expression that gives its text."""
        name = identifier(parameter.name)
        is_enum = bool(parameter.choices) and parameter.schema_name in self.types
        if parameter.place != "query" or (parameter.kind == "string" and not is_enum):
            return "&str", name
        if parameter.kind == "date-time":
            return "OffsetDateTime", f"&query_time({name})"
        scalar = {"integer": "u64", "boolean": "bool"}.get(parameter.kind)
        return scalar or self.type_of(str(parameter.schema_name)), f"&query_text({name})"

    def type_of(self, schema_name: str) -> str:
        if schema_name not in self.types:
            raise Unsupported(f"{self.operation.name}: api-types exports no type for the schema {schema_name}")
        return self.types[schema_name]


def module_text(tag: str, methods: list[Method]) -> str:
    code = "impl Api<'_> {\n" + "\n".join(method.definition() for method in methods) + "}\n\n"
    code += "\n".join(method.marker() for method in methods)
    used = set(re.findall(r"\w+", re.sub(r'///.*|"[^"]*"', "", code)))
    imports = ""
    for group in IMPORTS:
        for module, names in group.items():
            if needed := [name for name in names if name in used]:
                imports += f"use {module}::{{{', '.join(needed)}}};\n"
        imports += "\n"
    return f"//! The operations with the tag `{tag}`.\n\n{MARK}\n{imports}{code}"


def identifier(name: str) -> str:
    name = name.lower().replace("-", "_")
    return f"r#{name}" if name in KEYWORDS else name


def doc_comment(*texts: str) -> str:
    """A doc comment of these paragraphs and lists, wrapped anew."""
    paragraphs = []
    for paragraph in "\n\n".join(filter(None, texts)).split("\n\n"):
        lines = []
        for item in re.split(r"\n(?=- )", paragraph):
            indent = "  " if item.startswith("- ") else ""
            lines += textwrap.wrap(" ".join(item.split()), 116, subsequent_indent=indent, break_on_hyphens=False)
        paragraphs.append("".join(f"/// {line}\n" for line in lines))
    return "///\n".join(paragraphs)


def rustfmt(texts: dict[Path, str]) -> dict[Path, str]:
    with tempfile.TemporaryDirectory() as folder:
        for path, text in texts.items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text)
        command = ["rustfmt", "--edition", "2024", "--config-path", ".rustfmt.toml", f"{folder / MODULE}.rs"]
        subprocess.run(command, cwd=ROOT, check=True)
        return {path: (folder / path).read_text() for path in texts}
