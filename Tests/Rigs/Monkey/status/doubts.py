"""The status may be late, so only a wrong claim that lasts is a complaint."""
import dataclasses
from typing import NamedTuple

# A busy machine makes looks rare, and so it lengthens each patience.
LEAST_LOOKS = 4


class Patience(NamedTuple):
    seconds: float
    # A shorter time is enough once the record says that the members were observed this long after the first doubt.
    if_observed: float | None = None


RECORD = Patience(6)  # The record contradicts itself.
PROBE = Patience(150, 20)  # The next probe shows it; without one, the status is Unknown after two minutes.
PASS = Patience(90)  # The next passes show it, or a controller with slow probes is too cautious.
FREEZE = Patience(60)  # A freeze is read every 30 seconds.
COUNT = Patience(45)  # On top of the minute by which a count may be late.
USERS, USERS_OF_3_4 = Patience(120), Patience(380)  # They are read every 80 seconds, or every five minutes.
CHECK = Patience(180)  # A comparison or a check of the storage must run first.


class Wrong(NamedTuple):
    """The same text must be wrong in each look; figures that move belong into the detail."""
    text: str
    patience: Patience
    detail: str = ''


@dataclasses.dataclass
class Doubt:
    since: float
    looks: int = 0


class Doubts:
    def __init__(self, slack: float) -> None:
        self.slack = slack
        self.open: dict[tuple[str, str, str], Doubt] = {}

    def weigh(self, found: list[tuple[str, str, Wrong, float]], now: float) -> list[tuple[str, str]]:
        """Takes (claim, subject, fault, time of the record's observation) of one look; returns the complaints."""
        former, self.open, complaints = self.open, {}, []
        for claim, subject, wrong, observed in found:
            if (key := (claim, subject, wrong.text)) in self.open:
                continue
            doubt = self.open[key] = former.get(key) or Doubt(now)
            doubt.looks += 1
            seconds, if_observed = wrong.patience
            is_refuted = if_observed is not None and observed > doubt.since + if_observed
            if doubt.looks >= LEAST_LOOKS and (is_refuted or now > doubt.since + seconds + self.slack):
                detail = f' ({wrong.detail})' if wrong.detail else ''
                complaints.append((claim, f'{subject}, for {now - doubt.since:.0f} s: {wrong.text}{detail}'))
        return complaints
