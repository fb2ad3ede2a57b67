"""Compares restored states with the ledger, and judges the report."""
import os

from lab import LONG_STEP
from records import seconds_of, time_text
from server import ENDPOINT
from snapshot import read_snapshot

BUCKET = ['s3://vault/default/prod', '--s3-endpoint', ENDPOINT, '--key-file', 'keys.yaml']
CONTROLLER = ['ec/prod']
# Warnings that rightly report a busy machine.
TOLERATED = {'SlowProbe', 'LogDiskSlow', 'DatabaseSlow', 'ControllerBehind'}


def export(lab, *words):
    """The keys of a stored state, or None; and the command's output. The requests are billed to "reader"."""
    code, said = lab.command('snapshot', 'export', *words, 'export.db', '--scratch', '.', user='reader')
    if code:
        return None, said
    found = read_snapshot('export.db')
    os.remove('export.db')
    return found, said


def check_state(lab, revisions, *words):
    found, said = export(lab, *words)
    problem = 'is refused' if found is None else f'differs from revisions {list(revisions)} of the ledger'
    lab.expect(found in map(lab.cluster.state, revisions), f'{words[-1]} of {words[0]} {problem}: {said}')


def check_time(lab, second, source=BUCKET):
    check_state(lab, lab.cluster.revisions_at(second), *source, '--at-time', time_text(second))


def check_revision(lab, revision, source=BUCKET):
    check_state(lab, [revision], *source, '--at-revision', revision)


def promised_times(lab):
    spans = lab.field('status.backup.maps.0.spans', [])
    return [times for span in spans if (times := range(seconds_of(span['from']), seconds_of(span['to']) + 1))]


def check_still_promised(lab, former, since=0):
    present = promised_times(lab)
    for times in former:
        if kept := range(max(times.start, int(since)), times.stop):
            lab.expect(any(kept[0] in span and kept[-1] in span for span in present),
                       f'the times from {time_text(kept[0])} to {time_text(kept[-1])} are no longer all promised')


def check_report(lab):
    def problems():
        report = lab.report()
        warnings = [finding for finding in report.get('findings', []) if finding['severity'] != 'Info']
        if report['state'] == 'OK' or report['state'] == 'Warning' and {each['code'] for each in warnings} <= TOLERATED:
            return []
        return [report['state'], *(f'{finding["code"]}: {finding["message"]}' for finding in warnings)]
    if not lab.lives_to_see(lambda: not problems(), LONG_STEP):
        lab.expect(False, 'the report is ' + '; '.join(problems()))
