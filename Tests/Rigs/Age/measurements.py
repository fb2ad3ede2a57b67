"""Stories that print figures for an optimised build on a quiet machine. No test runs them."""
import os
import time

import segments
from budget import check_restore
from clock import DAY, HOUR
from lab import LONG_STEP
from oracles import check_time


def record_segments(lab, count):
    segments.record(lab, count)
    lab.say(f'the bucket has {len(lab.segments()):,} segments')


def say_memory(lab, when):
    lab.say(f'the controller {when}: {lab.memory("VmRSS")} MiB, at most {lab.memory("VmHWM")} MiB')


def story_slow_restore(lab, count=720):
    """Measures the restore of an hour of segments, at 50 ms for each request. NUMBER: segments."""
    lab.protect('--drill=false')
    record_segments(lab, count)
    lab.server.delay, began = 0.05, time.time()
    with lab.server.billing('reader') as bill:
        check_time(lab, int(lab.now()) - 8)
    lab.say(f'the restore takes {time.time() - began:.1f} s:\n{bill}')


def story_later_segments(lab, count=121_000):
    """Counts the requests of a restore from the start of a locked week. NUMBER: segments."""
    lab.protect('--drill=false', has_locks=True)
    second = lab.time_field('status.backup.lastSuccessTime') + 20
    record_segments(lab, count)
    lab.deadline = HOUR  # A debug build needs minutes for the listing.
    check_restore(lab, second)


def story_live_segments(lab, count=121_000):
    """Measures the controller's memory and requests with the segments of a locked week. NUMBER: segments."""
    lab.protect('--drill=false', has_locks=True)
    say_memory(lab, 'with a young log')
    record_segments(lab, count)
    lab.deadline = HOUR  # The controller reads each new segment once.
    lab.restart_controller()
    lab.await_check()
    say_memory(lab, 'after a check')
    with lab.server.billing('controller') as bill:
        lab.live(HOUR)
    lab.say(f'the next hour:\n{bill}')
    say_memory(lab, 'after that hour')


def story_deleted_versions(lab, count=240_000):
    """Measures the controller's memory with the versions that two weeks of merging leave. NUMBER: segments."""
    lab.protect('--drill=false', has_versions=True)
    say_memory(lab, 'with a young log')
    sample = lab.objects('segment')[0]
    for revision in range(1000, 1000 + count):
        key = f'{os.path.dirname(sample)}/{revision:019}-{revision + 1:019}.log.zst.sealed'
        with lab.server.lock:
            lab.bucket.store(key, lab.bucket.find(sample).data)
            lab.bucket.delete(key)
    lab.deadline = HOUR
    with lab.server.billing('controller') as bill:
        lab.next_backup(DAY + HOUR)
        lab.live(300, LONG_STEP)
    lab.say(f'the next day:\n{bill}')
    say_memory(lab, f'with {count:,} deleted segments')
    for finding in lab.report().get('findings', []):
        lab.say(f'{finding["severity"]} {finding["code"]}: {finding["message"]}')
