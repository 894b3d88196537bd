"""Counts the words of the written pages, for each part of docs/SUMMARY.md.

Every Markdown file of the repository counts, with its code blocks and tables. As for `wc -w`, a word is whatever
stands between white space, so the bars of a table count too. Only the changelog is left out, and the generated end of
a page, which begins with a mark. Run it from the repository's root.
"""

import argparse
import os
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

SUMMARY = Path("docs/SUMMARY.md")
CHANGELOG = Path("CHANGELOG.md")
GENERATED_MARK = "<!-- The rest is made from"
UNLISTED = "Not in the contents"


def written_pages() -> list[Path]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    names = subprocess.run(command, check=True, capture_output=True, text=True).stdout.split("\0")
    return sorted(page for page in set(map(Path, names)) if page.is_file() and page != CHANGELOG)


def parts_of_pages() -> dict[Path, str]:
    """Returns the heading under which the table of contents lists each page, in its order."""
    parts: dict[Path, str] = {}
    heading = UNLISTED
    for line in SUMMARY.read_text().splitlines():
        if line.startswith("# "):
            heading = line.removeprefix("# ")
        for link in re.findall(r"\]\(([^)]+)\)", line):
            parts[Path(os.path.normpath(SUMMARY.parent / link))] = heading
    return parts


def count_words(page: Path) -> int:
    written, _, _ = page.read_text().partition(GENERATED_MARK)
    return len(written.split())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pages", action="store_true", help="also print the words of each page")
    parser.add_argument("--max", type=int, metavar="WORDS", help="fail if all pages together have more words")
    options = parser.parse_args()

    parts = parts_of_pages()
    counts: dict[str, dict[Path, int]] = defaultdict(dict, {part: {} for part in parts.values()})
    for page in written_pages():
        counts[parts.get(page, UNLISTED)][page] = count_words(page)

    for part, pages in counts.items():
        print(f"{sum(pages.values()):7,}  {part}")
        if options.pages:
            for page, words in pages.items():
                print(f"{words:16,}  {page}")
    total = sum(sum(pages.values()) for pages in counts.values())
    print(f"{total:7,}  in all")
    if options.max is not None and total > options.max:
        sys.exit(f"The manual has {total:,} words, and may have {options.max:,}. Shorten a page.")


if __name__ == "__main__":
    main()
