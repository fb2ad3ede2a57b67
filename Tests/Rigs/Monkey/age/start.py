"""Gives a life an old log before its first step."""
from collections.abc import Callable
from typing import Any

from lab import SetUpFailed
from life import Life
from merging import segments
from restores import promises
from system import within


def require(name: str, test: Callable[[], Any]) -> Any:
    if not (result := within(150, test, 0.5)):
        raise SetUpFailed(f'this does not happen: {name}')
    return result


def grow_old(life: Life) -> None:
    """A second backup replaces the first one, and retention removes the log between them. The recording continues."""
    def oldest_segment() -> tuple[int, ...]:
        return min((each[1:3] for each in segments(life, life.storages[0])), default=())
    after, through = require('the log begins', oldest_segment)
    usual = life.field('spec.backup')
    life.edit('backup', {**usual, 'interval': '10s', 'retention': {'keepLast': 1}}, remember=False)
    require('a second backup', lambda: life.field('status.backup.revision', 0) >= through)
    life.edit('backup.interval', usual['interval'], remember=False)
    # A merge does not count: its segment begins where its first part began.
    require('retention removes a segment', lambda: oldest_segment() > (through,))
    life.edit('backup.retention', usual['retention'], remember=False)
    require('times are promised', lambda: any(option == '--at-time' and len(points) > 5
                                              for _, option, points in promises(life)))
    life.log(f'  retention has removed the segment {after}-{through}')
    life.judged['old logs'] += 1
