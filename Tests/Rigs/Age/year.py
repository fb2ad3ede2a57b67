"""A year with daily backups, weekly trial restores, a forgotten backup, restarts and new certificates."""
import collections
import os
from pathlib import Path

from clock import DAY, MINUTE
from lab import LONG_STEP
from oracles import BUCKET, CONTROLLER, check_report, check_revision, check_still_promised, check_time, promised_times

# Seven daily backups reach at least so far into the past.
KEPT = 5 * DAY
LIMITS = {'objects': 120, 'MiB of memory': 128, 'open files': 64, 'files of data': 50, 'MiB of data': 32}


def usage(lab):
    paths = list(Path('data').rglob('*'))
    return {'objects': len(lab.bucket.live_keys), 'MiB of memory': lab.memory('RssAnon'),
            'open files': len(os.listdir(f'/proc/{lab.controller.process.pid}/fd')), 'files of data': len(paths),
            'MiB of data': sum(path.stat().st_size for path in paths if path.is_file()) >> 20}


def check_samples(lab):
    """Restores a revision, and a time just after a change. Only restarts may cost a few such times."""
    recent = [entry for entry in lab.cluster.ledger if lab.now() - KEPT < entry.sent < lab.now() - MINUTE]
    spans = promised_times(lab)
    seconds = [second for entry in recent if any((second := int(entry.seen) + 2) in span for span in spans)]
    lab.expect(len(seconds) >= 0.7 * len(recent), f'only {len(seconds)} of {len(recent)} times are promised')
    check_revision(lab, lab.chance.choice(recent).revision, lab.chance.choice([BUCKET, CONTROLLER]))
    if seconds:
        check_time(lab, lab.chance.choice(seconds), lab.chance.choice([BUCKET, CONTROLLER]))


def live_day(lab):
    former = promised_times(lab)
    lab.pass_days(1)
    lab.live(140, LONG_STEP)  # A merge takes two minutes.
    check_still_promised(lab, former, since=lab.now() - KEPT)


def story_year(lab, days=365):
    """Restores sampled points during a year, and limits all that could grow. NUMBER: days."""
    lab.protect('--backup-interval', '24h', '--keep-last', 3, '--drill-interval', '168h')
    lab.require('backup', 'prod', '--name', 'forgotten')
    peaks, period = collections.Counter(), max(2, min(100, days // 3))
    for day in range(1, days + 1):
        if day % period == 0:
            lab.say('the controller is killed, and starts again')
            lab.restart_controller()
            lab.await_log()
        elif day % period == period - 1:
            lab.say('the certificate is renewed')
            lab.renew_certificate()
            lab.await_log()
        if 0 < lab.clock.ahead + 2 * DAY < 2 * DAY:
            lab.patch_backup(drill={'enabled': False})  # etcd refuses certificates from its future.
        live_day(lab)
        peaks |= collections.Counter(present := usage(lab))
        if day % 5 == 0 or day == days:
            check_samples(lab)
            check_report(lab)
            lab.say(f'day {day}: ' + ', '.join(f'{figure} {name}' for name, figure in present.items()))
        if lab.complaints or any(peaks[name] > limit for name, limit in LIMITS.items()):
            break
    for name, limit in LIMITS.items():
        lab.at_most(limit, peaks[name], name)
