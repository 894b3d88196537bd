"""Reads the command line of a released binary from its help, in the form of `src/command_line/released.rs`."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

# The first line of an option or a positional argument. Lines that describe one are indented further.
ARGUMENT = re.compile(r"^(?=  [-<\[]|      --)", re.MULTILINE)
SECTION = re.compile(r"^([A-Z][^:\n]*):\n((?: .*\n|\n)*)", re.MULTILINE)
NAMES = re.compile(r" *(?:(-\w), )?(--[\w-]+)?(?: ?\[?=?([<\[][\w=|:*\[-]+[>\]]))?")


def lines_of(binary: Path, *command: str) -> Iterator[str]:
    """The lines of this command and of all commands below it."""
    text = subprocess.run([binary, *command, "--help"], env={}, check=True, capture_output=True, text=True).stdout
    path = " ".join(["tessera", *command])
    yield path
    usage = next(line for line in text.splitlines() if line.startswith("Usage:"))
    # One of several alternatives is not required.
    required = re.sub(r"<[^>]*\|[^ ]*( <\w+>\|?[^ ]*)*", "", usage).split()
    sections = dict(SECTION.findall(text))
    sections.pop("Examples", None)
    for position, entry in enumerate(ARGUMENT.split(sections.pop("Arguments", ""))[1:], 1):
        yield from value_lines(f"{path} <{position}>", entry)
        if entry.lstrip().startswith("<"):
            yield f"{path} needs <{position}>"
    # Options and commands are grouped under many headings.
    options = "".join(section for section in sections.values() if section.lstrip().startswith("-"))
    commands = "".join(section for section in sections.values() if not section.lstrip().startswith("-"))
    for entry in ARGUMENT.split(options)[1:]:
        names = NAMES.match(entry)
        assert names, entry
        short, long, value = names.groups()
        for name in filter(None, (short, long)):
            yield from value_lines(f"{path} {name}", entry) if value else [f"{path} {name}"]
            if value and long in required:
                yield f"{path} needs {name}"
    for name in re.findall(r"^  (\S+)", commands if "COMMAND" in usage else "", re.MULTILINE):
        if name != "help":
            yield from lines_of(binary, *command, name)


def value_lines(argument: str, entry: str) -> Iterator[str]:
    yield f"{argument} VALUE"
    unwrapped = " ".join(entry.split())
    for values in re.findall(r"\[possible values: (.*?)\]", unwrapped):
        yield from (f"{argument} {value}" for value in values.split(", "))
    yield from (f"{argument} {value}" for value in re.findall(r"^ +- ([^\s:]+)", entry, re.MULTILINE))
    yield from (f"{argument} is {value} by default" for value in re.findall(r"\[default: (.*?)\]", unwrapped))
    yield from (f"{argument} is read from {name}" for name in re.findall(r"\[env: (\w+)", unwrapped))
