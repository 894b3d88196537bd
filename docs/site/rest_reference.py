"""Renders an OpenAPI document with Redoc, and lists its operations on a page so that the site's search finds them."""

import json
import shutil
from collections import defaultdict
from copy import deepcopy
from pathlib import Path
from typing import Any

TITLES = {"tessera.v1.json": "REST API reference", "tessera.messages.v1.json": "Messages API reference"}

# The document is embedded, because a page that is opened from disk cannot fetch it.
# The policy keeps Redoc's logo and telemetry off the network.
VIEWER = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="img-src 'self' data:; connect-src 'self' blob:">
<title>{title} - Tessera</title>
<body style="margin: 0">
<div id="reference"></div>
<script src="redoc.js"></script>
<script>
const options = {{ sortRequiredPropsFirst: true, disableTelemetry: true }};
redoc.then(({{ init }}) => init({document}, options, document.getElementById("reference")));
</script>
</html>
"""


def operation_tables(document: dict[str, Any], viewer: str) -> str:
    rows: dict[str, list[str]] = defaultdict(list)
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            tag = operation["tags"][0]
            link = f"[`{method.upper()} {path}`]({viewer}#/{tag.replace(' ', '-')}/{operation['operationId']})"
            summary = " ".join(operation["summary"].split()).replace("|", r"\|")
            rows[tag].append(f"| {link} | {summary} |\n")
    return "".join(f"\n## {tag}\n\n| operation | does |\n|---|---|\n{''.join(rows[tag])}" for tag in sorted(rows))


def with_short_headings(document: dict[str, Any]) -> dict[str, Any]:
    """Redoc shows a summary as a heading, but ours are whole sentences."""
    document = deepcopy(document)
    for methods in document["paths"].values():
        for operation in methods.values():
            operation["description"] = f"{operation['summary']}\n\n{operation.get('description', '')}"
            operation["summary"] = operation["operationId"].replace("_", " ").capitalize()
    return document


def with_sorted_tags(document: dict[str, Any]) -> dict[str, Any]:
    """Without this list, Redoc shows the tags in the order of their first use."""
    tags = {tag for methods in document["paths"].values() for operation in methods.values() for tag in operation["tags"]}
    return document | {"tags": [{"name": tag} for tag in sorted(tags)]}


def write(source: Path, page: Path) -> None:
    title, document = TITLES[source.name], json.loads(source.read_text())
    viewer = page.with_suffix(".reference.html")
    embedded = json.dumps(with_sorted_tags(with_short_headings(document))).replace("<", r"\u003c")
    viewer.write_text(VIEWER.format(title=title, document=embedded))
    shutil.copy(source, page.parent)
    page.write_text(
        f"# {title}\n\nEach operation links to its parameters, fields and responses in [the full reference]({viewer.name}).\n"
        f"Tools can read [the OpenAPI document]({source.name}).\n{operation_tables(document, viewer.name)}"
    )
