"""A row of the table: some work, its baseline, and how to measure both."""
import dataclasses
import statistics
from collections.abc import Callable
from typing import NamedTuple

from scenes.stage import Stage

# Each round begins only if the earlier ones together took fewer seconds than this.
PATIENCE = [float("inf"), 10, 20, 0.6, 0.6]


class Pair(NamedTuple):
    """Seconds of time or of CPU."""
    ours: float
    baseline: float


class NotMeasured(Exception):
    """A program that the row needs is missing."""


@dataclasses.dataclass
class Row:
    """The commands between backticks in the name count as timed."""
    name: str
    baseline: str
    measure: Callable[[Stage], Pair]
    # The address of a page of the dashboard.
    page: str | None = None


@dataclasses.dataclass
class Scene:
    """Rows that share one controller. They run in their order, and each gets what it needs from the stage."""
    name: str
    stage: type[Stage]
    has_two_sizes: bool
    rows: list[Row] = dataclasses.field(default_factory=list)

    def row(self, name: str, baseline: str) -> Callable:
        def add(measure: Callable[[Stage], Pair]) -> Callable:
            self.rows.append(Row(name, baseline, measure))
            return measure
        return add

    def compare(self, name: str, ours: str, baseline: str, theirs: str) -> None:
        """Adds a row for two command lines that can be repeated; see Stage.words."""
        self.rows.append(Row(name, baseline, lambda stage: in_turns(stage, ours, theirs)))


def in_turns(stage: Stage, ours: str, theirs: str) -> Pair:
    """The medians of up to five rounds; the longer they take, the fewer."""
    # This prepares what the lines name.
    stage.fill(ours + theirs)
    stage.begin()
    rounds: list[Pair] = []
    while len(rounds) < len(PATIENCE) and sum(map(sum, rounds)) < PATIENCE[len(rounds)]:
        rounds.append(Pair(stage.time(ours), stage.time(theirs)))
    return Pair(*map(statistics.median, zip(*rounds)))
