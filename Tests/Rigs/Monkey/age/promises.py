"""The oracle `kept`: a time once promised stays promised, until retention or harm takes it."""
import calendar
import math
import random
import threading
import time

from life import Life
from records import condition, dig, seconds_of, time_text
from restores import check_point
from storages import location
from system import within

# A controller that has just started shows an older state until its first check.
ABSENCE_LIMIT = 45
# With these causes the objects are whole, and their times must return when the cause ends.
PASSING_CAUSES = {'Unreadable', 'KeyMissing', 'NewerVersion'}


def place(found: dict, cluster: str) -> tuple[str, str] | None:
    """The storage and the incarnation of a map, or of the status of a backup or a copy."""
    if dig(found, 'storage.type') in ('Directory', 'S3'):
        return location(found['storage'], cluster)[0], found.get('incarnation')


def start_of(stored_name: str) -> int:
    return calendar.timegm(time.strptime(stored_name[:14], '%Y%m%d%H%M%S'))


class Promises:
    def __init__(self, life: Life) -> None:
        self.life, self.lock = life, threading.Lock()
        self.shown: dict[tuple, dict[int, float]] = {}  # By place: each promised second, and when it was last in order.
        self.starts: dict[tuple, str] = {}  # By place and second: the backup with which its part of the log began.
        self.made: dict[str, dict] = {}  # The last record of each complete backup, by its name.
        self.harms: dict[tuple, float] = {}  # By place: the last harm, before which no promise counts.
        self.due: list[int] = []  # The seconds that the first storage must restore.
        self.doubted_at, self.is_over = 0.0, False

    def observe(self) -> bool:
        """Returns whether no time is missing."""
        life = self.life
        with self.lock:
            if life.damaged:
                self.doubted_at = time.time()
            record, backups = life.lab.get('ec', life.current), life.lab.get('eb')
            if self.is_over or not record or not backups:
                return False
            return all([self.judge(found, record, backups['items']) for found in dig(record, 'status.backup.maps', [])
                        if found['role'] != 'Other' and 'checkedTime' in found])

    def retained(self, found: dict, record: dict, backups: list[dict]) -> list[int]:
        """The first second after each usable backup that retention has left in the storage of a map."""
        name = dig(record, 'metadata.name')
        own = place(found, name)
        complete = [backup for backup in backups if dig(backup, 'status.phase') == 'Succeeded']
        self.made.update({dig(backup, 'metadata.name'): backup for backup in complete})
        if found['role'] == 'Copy':
            times = [copy['recoverableFrom'] for copy in dig(record, 'status.backup.copies', [])
                     if 'recoverableFrom' in copy and place(copy, name) == own]
            listed = ' '.join(path for storage in self.life.storages if location(storage.spec, name)[0] == own[0]
                              for path in storage.objects(name) if path.endswith('manifest.json'))
            left = [backup for title, backup in self.made.items()
                    if f'-{title}-' in listed and times and dig(backup, 'status.completionTime') > times[0]]
        else:
            times, left = [], [backup for backup in complete if place(backup['status'], name) == own
                               and not dig(backup, 'metadata.deletionTimestamp')]
        times += [dig(backup, 'status.completionTime') for backup in left
                  if condition(backup, 'Consistent').get('reason') != 'Withdrawn']
        return [seconds_of(text) + 1 for text in times]

    def oldest(self, first: str, ends: list[int]) -> int:
        """The first second that the retained backups restore in the part of the log that began with a backup.

        A backup before a gap restores none of the later times, even if it ended after the next one had begun.
        """
        made = {title: backup['status'] for title, backup in self.made.items()}
        base = next((status['revision'] for title, status in made.items() if f'-{title}-' in first), 0)

        def revision_at(end: int) -> float:
            return max((status['revision'] for status in made.values()
                        if seconds_of(status['completionTime']) + 1 == end), default=math.inf)
        return min((end for end in ends if end > start_of(first) and revision_at(end) >= base), default=0)

    def judge(self, found: dict, record: dict, backups: list[dict]) -> bool:
        life, now, own = self.life, time.time(), place(found, dig(record, 'metadata.name'))
        shown = self.shown.setdefault(own, {})
        harm = max(life.objects_lost_at, self.doubted_at)
        if self.harms.get(own, harm) != harm:
            shown.clear()
        self.harms[own] = harm
        if seconds_of(found['checkedTime']) <= harm:
            return True  # Only the next check shows what the harm has left.
        for span in found.get('spans', []):
            for second in range(seconds_of(span['from']), seconds_of(span['to']) + 1):
                shown[second], self.starts[own, second] = now, span['backup']
        if found.get('failures') or any(fault['cause'] in PASSING_CAUSES for fault in found.get('faults', [])):
            shown.update(dict.fromkeys(shown, now))
        ends = self.retained(found, record, backups)
        oldest = {first: max(self.oldest(first, ends), life.log_released_until) for first in set(self.starts.values())}
        for second in [second for second in shown if second < oldest[self.starts[own, second]]]:
            del shown[second]
        if found['role'] == 'First':
            self.due = sorted(shown)
        lost = sorted(second for second, last in shown.items() if now - max(last, life.calm_since) > ABSENCE_LIMIT)
        if lost and not life.troubles:
            life.complain('kept', f'{own[0]} no longer promises {len(lost)} seconds from {time_text(lost[0])} to '
                                  f'{time_text(lost[-1])}: {[gap["message"] for gap in found.get("gaps", [])]}')
        return all(last == now for last in shown.values())

    def check_at_end(self) -> None:
        """Waits for the verdict on missing times, and restores some of the others."""
        life = self.life
        within(ABSENCE_LIMIT + 15, lambda: self.observe() or 'kept' in life.complaints, 2)
        self.is_over, due = True, self.due
        life.judged['kept seconds'] += len(due)
        for second in random.Random(life.plan.seed).sample(due, min(3, len(due))):
            check_point(life, [f'ec/{life.current}'], '--at-time', second)
