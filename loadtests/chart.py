#!/usr/bin/env python3
"""Draws the throughput in a file of `tessera-load compare --output` as an SVG chart, on standard output.

Each load has a panel with a linear scale of its own from zero. A bar is the median, and its line spans all rounds.
"""

import argparse
import json
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from html import escape
from pathlib import Path
from typing import NotRequired, TypedDict

COLUMNS = 2
MARGIN = 20
PANEL_WIDTH = 480
LABEL_WIDTH = 215
BAR_WIDTH = 185
LINE_HEIGHT = 19
TITLE_CHARACTERS = 58
COLOURS = {"Tessera": "#2563eb", "Tessera, old": "#93c5fd"}
PEER_COLOUR = "#9ca3af"


class Values(TypedDict):
    median: float
    all: list[float]


class Case(TypedDict):
    row: str
    cluster: NotRequired[str]


class Line(Case):
    name: str
    unit: str
    values: dict[str, Values]


class Failure(Case):
    broker: str


class Results(TypedDict):
    date: str
    processor: str | None
    rounds: int
    seconds: int
    brokers: list[str]
    lines: list[Line]
    failures: list[Failure]


@dataclass(frozen=True)
class Bar:
    broker: str
    cluster: str | None
    # None if the broker failed in a round.
    values: Values | None


@dataclass(frozen=True)
class Panel:
    title: list[str]
    bars: list[Bar]


def panels_of(results: Results, rows: list[str] | None) -> Iterator[Panel]:
    lines = [line for line in results["lines"] if line["unit"] == "per_cpu_second"]
    for row, name in {line["row"]: line["name"] for line in lines}.items():
        if rows is not None and row not in rows:
            continue
        cells: dict[str | None, dict[str, Values | None]] = {
            line.get("cluster"): dict(line["values"]) for line in lines if line["row"] == row
        }
        for failure in results["failures"]:
            if failure["row"] == row:
                cells.setdefault(failure.get("cluster"), {})[failure["broker"]] = None
        bars = [
            Bar(broker, cluster, values[broker])
            for cluster, values in cells.items()
            for broker in results["brokers"]
            if broker in values
        ]
        yield Panel(textwrap.wrap(name, TITLE_CHARACTERS), bars)


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {attributes}>{escape(content)}</text>'


def draw_bar(bar: Bar, x: int, y: int, scale: float) -> Iterator[str]:
    label = f"{bar.broker}: {bar.cluster}" if bar.cluster else bar.broker
    yield text(x - 8, y, label.replace("ephemeral nodes", "ephemeral"), 'text-anchor="end"')
    if bar.values is None:
        yield text(x, y, "failed", 'font-style="italic"')
        return
    median = bar.values["median"]
    lowest, highest = x + scale * min(bar.values["all"]), x + scale * max(bar.values["all"])
    yield f'<rect x="{x}" y="{y - 11}" width="{scale * median:.1f}" height="14" fill="{COLOURS.get(bar.broker, PEER_COLOUR)}"/>'
    yield f'<path d="M{lowest:.1f} {y - 4}H{highest:.1f}" stroke="#111827"/>'
    # Three digits, as in the table.
    yield text(highest + 6, y, f"{float(f'{median:.3g}'):,.0f}")


def draw_panel(panel: Panel, x: int, y: int) -> Iterator[str]:
    for at, line in enumerate(panel.title):
        yield text(x, y + at * LINE_HEIGHT, line, 'font-weight="bold"')
    largest = max((max(bar.values["all"]) for bar in panel.bars if bar.values), default=0)
    for at, bar in enumerate(panel.bars, len(panel.title)):
        yield from draw_bar(bar, x + LABEL_WIDTH, y + at * LINE_HEIGHT + 4, BAR_WIDTH / (largest or 1))


def draw(results: Results, panels: list[Panel]) -> str:
    title = "Throughput per CPU-second of all nodes together (more is better)"
    rounds = f"Rounds: {results['rounds']} of {results['seconds']} s, with median and range"
    method = ". ".join(filter(None, [rounds, results["processor"], results["date"], "Each panel has its own scale."]))
    shapes = [text(MARGIN, 30, title, 'font-size="16" font-weight="bold"'), text(MARGIN, 50, method, 'fill="#4b5563"')]
    y = 86
    for first in range(0, len(panels), COLUMNS):
        side_by_side = panels[first : first + COLUMNS]
        for column, panel in enumerate(side_by_side):
            shapes += draw_panel(panel, MARGIN + column * PANEL_WIDTH, y)
        y += MARGIN + LINE_HEIGHT * max(len(panel.title) + len(panel.bars) for panel in side_by_side)
    width = MARGIN + COLUMNS * PANEL_WIDTH
    head = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {y}" role="img" font-family="sans-serif" font-size="12">',
        f"<title>{title}</title>",
        '<rect width="100%" height="100%" fill="white"/>',
    ]
    return "\n".join([*head, *shapes, "</svg>"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", type=Path)
    parser.add_argument("--rows", type=lambda names: names.split(","), help="only these rows, separated by commas")
    arguments = parser.parse_args()
    try:
        results: Results = json.loads(arguments.results.read_bytes())
        panels = list(panels_of(results, arguments.rows))
    except (OSError, ValueError, KeyError) as error:
        parser.error(f"reading the results in {arguments.results}: {error!r}")
    if not panels:
        parser.error(f"{arguments.results} has no throughput for these rows")
    print(draw(results, panels))


if __name__ == "__main__":
    main()
