"""Copies the pages of docs/SUMMARY.md and the files that they link to into one folder, which mdBook needs.

Each file keeps its path, so relative links work as they do on a code host. Run it from the repository's root.

usage: collect.py FOLDER
"""

import html
import os
import re
import shutil
import sys
from pathlib import Path

import rest_reference

SUMMARY = Path("docs/SUMMARY.md")
# Code is matched too, so that what looks like a link inside it is skipped.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`]*`|(?<=\]\()(?P<file>[^):#]+)(?=[)#])", re.DOTALL)
DIAGRAM = re.compile(r"^```mermaid\n(?P<source>.*?)^```$", re.DOTALL | re.MULTILINE)


def linked_file(page: Path, link: str) -> Path:
    return Path(os.path.normpath(page.parent / link))


def path_in_site(file: Path) -> Path:
    if file.name == "README.md":
        return file.with_name("index.md")
    if file.parent.name == "openapi":
        return file.with_suffix(".md")
    if file.suffix in {".md", ".png", ".svg", ".txt"}:
        return file
    # A browser would download a source file instead of showing it.
    return file.with_name(file.name + ".txt")


def mark_diagrams(markdown: str) -> str:
    """Mermaid draws the elements of its class."""
    return DIAGRAM.sub(lambda match: f'<pre class="mermaid">{html.escape(match["source"])}</pre>', markdown)


def copy_page(page: Path, site: Path, destination: Path) -> set[Path]:
    """Returns the files that the page links to."""
    linked: set[Path] = set()

    def relink(match: re.Match[str]) -> str:
        if match["file"] is None:
            return match[0]
        file = linked_file(page, match["file"])
        linked.add(file)
        return os.path.relpath(site / path_in_site(file), destination.parent)

    destination.write_text(mark_diagrams(CODE_OR_LINK.sub(relink, page.read_text())))
    return linked


def make_destination(file: Path, site: Path) -> Path:
    destination = site / path_in_site(file)
    destination.parent.mkdir(parents=True, exist_ok=True)
    return destination


def main(site: Path) -> None:
    site.mkdir(parents=True)
    pages = copy_page(SUMMARY, site, site / SUMMARY.name)
    for page in pages:
        destination = make_destination(page, site)
        if page.suffix == ".json":
            rest_reference.write(page, destination)
            continue
        for file in copy_page(page, site, destination) - pages:
            if file.suffix == ".md" or file.is_dir():
                sys.exit(f"{page} links to {file}, which is not a page of {SUMMARY}")
            shutil.copy(file, make_destination(file, site))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
