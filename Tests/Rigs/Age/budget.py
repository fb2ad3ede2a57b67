"""What one cluster with the defaults of `import --to s3://` costs."""
import segments
from clock import HOUR, MINUTE
from lab import LOG_INTERVAL, LONG_STEP
from oracles import check_time

MOST_LISTINGS, MOST_REQUESTS, MOST_RESTORE_REQUESTS, MOST_DOWNLOADED = 30, 1800, 30, 0.35
SEGMENTS = HOUR // LOG_INTERVAL
# The checks list so many of the older segments in an hour, for each listing.
WEEK_SEGMENTS, MOST_WEEK_LISTINGS, SEGMENTS_IN_TURN = 168 * SEGMENTS, 60, 21_000


def grow_old(lab, hours=24):
    """Leaves the backups that the default retention keeps: those of 7 days and of 24 hours."""
    first = lab.segments()[0][0]
    lab.patch_backup(drill={'suspend': True})  # Trial restores take real time.
    lab.pass_days(7)
    for _ in range(hours):
        lab.next_backup()
    lab.patch_backup(drill={'suspend': False})
    lab.live(30)
    lab.next_backup()
    lab.live_until('retention removes a segment', lambda: lab.segments()[0][0] > first, LONG_STEP)
    if not lab.bucket.has_locks:
        lab.live_until('segments are merged', lambda: lab.objects('merged'), LONG_STEP)
    lab.say(f'the log is old: {len(lab.objects("manifest"))} backups, {len(lab.segments())} segments')


def check_restore(lab, second):
    revision = lab.cluster.revisions_at(second)[-1]
    later = sum(after >= revision for after, _ in lab.segments())
    with lab.server.billing('reader') as bill:
        check_time(lab, second)
    lab.say(f'a restore of a time 20 s after a backup, with {later:,} later segments:\n{bill}')
    lab.at_most(MOST_RESTORE_REQUESTS, bill.count_without_one_listing(), 'requests of the restore without one listing')


def check_hour(lab):
    """The hour begins when the work after one backup is done, and includes that work for the next backup."""
    lab.next_backup()
    lab.live(5 * MINUTE)
    backup, end = lab.time_field('status.backup.lastSuccessTime'), lab.now() + HOUR
    with lab.server.billing('controller') as bill:
        lab.live_to(backup + 52 * MINUTE)  # The next backup would cause a merge.
        check_restore(lab, backup + 20)
        lab.live_to(end)
    lab.say(f'a steady hour:\n{bill}')
    stored = bill.requests['PUT', 'segment']
    lab.expect(stored >= SEGMENTS / 2, f'the hour has only {stored} segments')
    lab.expect(lab.time_field('status.backup.lastSuccessTime') > backup, 'the hour has no backup')
    lab.expect(lab.bucket.has_locks or len(lab.objects('segment')) < SEGMENTS / 2, 'the hour has no complete merge')
    lab.at_most(MOST_LISTINGS, bill.count('LIST'), 'LIST in an hour')
    # A busy machine misses a few segments, and must not pass because of that.
    missed = sum(count for (_, kind), count in bill.requests.items() if kind == 'segment') * (SEGMENTS / stored - 1)
    lab.at_most(MOST_REQUESTS, bill.count() + round(missed), f'requests in an hour, for {SEGMENTS} segments')


def check_downloads(lab, most_days):
    """Backups are read in turns that follow from their random names. After an unlucky day, more days are counted."""
    with lab.server.billing('controller') as bill:
        for days in range(1, most_days + 1):
            for _ in range(24):
                lab.next_backup()
            ratio = bill.bytes['GET', 'backup'] / bill.bytes['PUT', 'backup']
            if not MOST_DOWNLOADED < ratio < 1:
                break
    lab.say(f'{24 * days} hours with few changes:\n{bill}')
    lab.expect(bill.requests['GET', 'backup'], 'no backup is read')
    lab.at_most(MOST_DOWNLOADED, round(ratio, 3), 'bytes of backups downloaded, to those uploaded')


def story_budget(lab, most_days=7):
    """Counts the downloads of a day, and the requests of a steady hour and a restore. NUMBER: most days, or 0."""
    for number in range(4):  # All backups then have about the same size.
        lab.cluster.write({f'/ballast/{number}': lab.chance.randbytes(7000).hex()})
    lab.protect()
    grow_old(lab)
    if most_days:
        check_downloads(lab, most_days)
    check_hour(lab)


def story_budget_locked(lab, hours=24):
    """Counts these requests with object lock. NUMBER: earlier hourly backups; the lock keeps up to 168."""
    lab.protect(has_locks=True)
    grow_old(lab, hours)
    check_hour(lab)


def record_for(lab, count):
    segments.record(lab, count)
    lab.restart_as_recorder()
    lab.next_backup(1)


def story_budget_week(lab, count=WEEK_SEGMENTS):
    """Counts the listings of an hour with a whole locked log, whose oldest hour expires. NUMBER: its segments."""
    hours, lab.deadline = count // SEGMENTS, HOUR  # A debug build needs minutes for a listing.
    lab.protect('--drill=false', '--keep-last', 1, '--keep-daily', 0, '--log-retention', f'{hours}h', has_locks=True,
                lock_seconds=hours * HOUR)
    # Retention deletes the first seventh, whose versions stay until a lifecycle rule of one day removes them.
    for part in count // 7, SEGMENTS, SEGMENTS, SEGMENTS:
        record_for(lab, part)
    for _ in range(hours - 4):  # They fill the listings. Each causes a check, which would be slow with the whole log.
        lab.require('backup', 'prod')
    record_for(lab, count - 3 * SEGMENTS)
    lab.live(20 * MINUTE, LONG_STEP)
    first = lab.segments()[0][0]
    lab.say(f'the log is old: {len(lab.objects("manifest"))} backups, {len(lab.segments()):,} segments, '
            f'{len(lab.bucket.all_keys) - len(lab.bucket.live_keys):,} deleted objects')
    with lab.server.billing('controller') as bill:
        lab.live(HOUR)
    lab.say(f'a steady hour:\n{bill}')
    lab.expect(bill.requests['PUT', 'manifest'], 'the hour has no backup')
    lab.expect(lab.segments()[0][0] > first, 'retention removes no segment in the hour')
    # A shorter log must leave room for the turns of the pages that it lacks.
    lacking = (WEEK_SEGMENTS - count) * 8 / 7 / SEGMENTS_IN_TURN
    lab.at_most(MOST_WEEK_LISTINGS - round(lacking), bill.count('LIST'), 'LIST in an hour')
