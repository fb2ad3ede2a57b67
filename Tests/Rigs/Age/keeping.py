"""An old log keeps the times that it has promised, and no more than its retention asks for."""
import re

from clock import DAY, HOUR, MINUTE
from lab import LONG_STEP
from oracles import (BUCKET, CONTROLLER, check_report, check_revision, check_state, check_still_promised, check_time,
                     export, promised_times)

FEW_BACKUPS = ['--drill=false', '--keep-last', 3, '--keep-daily', 0]
MANUAL = 'before-upgrade'


def story_renewal(lab):
    """Renews the client certificate after retention has removed the first segments, which etcd still has."""
    lab.cluster.compacts = False
    lab.protect(*FEW_BACKUPS, '--backup-interval', '2m')
    first = lab.segments()[0][0]
    # A long skip would restart the recording, which must be older than the oldest segment.
    lab.live_until('retention removes a segment', lambda: lab.segments()[0][0] > first, LONG_STEP)
    lab.patch_backup(retention={'keepLast': 100})
    lab.await_check()
    former, oldest, second = promised_times(lab), lab.segments()[0][0], int(lab.now()) - MINUTE
    check_time(lab, second)
    lab.say('the certificate is renewed')
    lab.renew_certificate()
    lab.live(MINUTE, 10)
    lab.await_check()
    lab.expect(lab.segments()[0][0] >= oldest, f'removed changes are recorded again: {lab.segments()[0]}')
    check_still_promised(lab, former, since=second - MINUTE)
    check_time(lab, second)
    check_time(lab, second, CONTROLLER)
    check_time(lab, int(lab.now()) - 35)
    check_report(lab)


def story_outage(lab):
    """The bucket is down for ten minutes, and etcd compacts the changes that wait for it."""
    lab.cluster.compacts = False
    lab.protect(*FEW_BACKUPS)
    began, lab.server.bucket.is_down = int(lab.now()), True
    lab.live(10 * MINUTE, 10)
    lab.cluster.etcd.call('KV/Compact', (1, lab.cluster.ledger[-5].revision))
    outage, lab.server.bucket.is_down = range(began + 10, int(lab.now())), False
    lab.await_log()
    lab.await_check()
    check_still_promised(lab, [outage])
    for second in outage[::2 * MINUTE]:
        check_time(lab, second)
    check_report(lab)


def notes_about_manual_backup(lab):
    return [finding for finding in lab.report().get('findings', [])
            if finding['severity'] == 'Info' and MANUAL in finding['message'] and 'retention' in str(finding)]


def story_log_retention(lab):
    """A forgotten backup keeps a deleted secret in the log, until the log has a retention of its own."""
    lab.protect('--drill=false', '--backup-interval', '24h', '--keep-last', 4, '--keep-daily', 0)
    default = lab.field('spec.backup.log.retention', '')
    units = {'d': DAY, 'h': HOUR, 'm': MINUTE, 's': 1}
    seconds = sum(int(count) * units[unit] for count, unit in re.findall(r'(\d+)([dhms])', default))
    lab.expect(3 * DAY <= seconds <= 8 * DAY, f'an import with 4 daily backups has the log retention "{default}"')
    lab.remove_stored_field('spec.backup.log.retention')
    lab.require('backup', 'prod', '--name', MANUAL)
    manual = lab.cluster.ledger[-1].revision
    lab.await_log()
    secret = lab.cluster.write({'/secret': 'deleted long ago'}).revision
    lab.cluster.write({'/secret': None})
    lab.await_log()
    lab.next_backup(35 * DAY)
    revisions = []  # One after each backup, from 4 days ago until today.
    for _ in range(5):
        lab.pass_days(1)
        lab.live(20)
        revisions.append(lab.cluster.ledger[-1].revision)
    lab.expect(lab.lives_to_see(lambda: notes_about_manual_backup(lab), LONG_STEP), f'no finding names {MANUAL}')
    check_revision(lab, secret)
    check_report(lab)

    lab.say('the log gets a retention of 36 hours, so it begins at the backup from 2 days ago')
    lab.patch_backup(log={'retention': '36h'})
    lab.live_until('the older log is removed', lambda: lab.segments()[0][1] > revisions[1], LONG_STEP)
    lab.await_check()
    lab.expect(export(lab, *BUCKET, '--at-revision', secret)[0] is None, 'the deleted secret can still be restored')
    check_state(lab, [manual], *BUCKET, '--from-backup', MANUAL)
    check_revision(lab, revisions[2])
    check_time(lab, int(lab.now()) - 36 * HOUR, CONTROLLER)
    spans = lab.field('status.backup.maps.0.spans')
    lab.expect(not any(span['firstRevision'] <= secret <= span['lastRevision'] for span in spans),
               'removed changes are still promised')
    lab.expect(not notes_about_manual_backup(lab), f'a finding still names {MANUAL}')
    check_report(lab)
