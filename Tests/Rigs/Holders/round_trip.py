"""Moves an application with the README's manifest and rolls back: round_trip.py trip_APPLICATION_ROUTE DIRECTORY.

The owner does only what Lodestone prints. TRIP_SECONDS is the time of the writes at the destination, and TRIP_SPEC is
another line for the spec, such as 'wayBack: true'.
"""
import contextlib
import http.client
import itertools
import os
import pathlib
import re
import sys
import time

from applications import Kubernetes, Patroni
from lab import Lab
from migration import ACCEPTANCE
from stages import eventually
from system import etcd_versions, within
from trial import background, log, run

SECONDS = int(os.environ.get('TRIP_SECONDS', 600))
MANIFEST = re.search(r'apiVersion: \S+\nkind: EtcdMigration\n[^`]*', pathlib.Path('README.md').read_text())[0]
NAME, SOURCE, DESTINATION = re.findall(r'\{name: ([\w-]+)\}', MANIFEST)


class RoundTrip:
    def __init__(self, lab, application, has_gateway):
        self.lab, self.has_gateway, self.acknowledged = lab, has_gateway, []
        lab.start('local')
        lab.apply('EtcdCluster', SOURCE, {'version': etcd_versions()[0], 'size': 3, 'tls': {'automatic': True}})
        lab.require('wait', f'ec/{SOURCE}', '--timeout', '140s')
        if has_gateway:
            lab.require('expose', SOURCE)
        self.application = application(lab, lab.access(SOURCE))
        background(self.write)

    def write(self):
        for number in itertools.count():
            with contextlib.suppress(OSError, http.client.HTTPException):
                self.application.write(number)
                self.acknowledged.append(number)
            time.sleep(0.5)

    def apply(self, *lines):
        lines = filter(None, [os.environ.get('TRIP_SPEC'), *lines])
        self.lab.require('apply', '-f', '-', text=MANIFEST + ''.join(f'  {line}\n' for line in lines))

    def printed(self, pattern, *words):
        return re.findall(pattern, ' '.join(self.lab.command(*words, quiet=True)[1].split()))

    def reach(self, phase, cluster):
        """Accepts the one risk that clients without a gateway have, and gives them the new addresses."""
        began, followed = time.time(), set()
        while (waited := self.lab.command('wait', f'em/{NAME}', '--timeout', '4s', quiet=True))[0]:
            assert time.time() < began + 400 and 'RollbackRefused' not in waited[1], waited[1]
            for command, risks in set(re.findall(f'RisksNotAccepted.*{ACCEPTANCE}', waited[1])) - followed:
                assert risks == 'LeasesWithoutGateway' and not self.has_gateway, f'Lodestone asks to accept {risks}'
                self.lab.require(*command.split(), limit=400)
                followed.add((command, risks))
            time.sleep(0.5)
        assert self.lab.get('em', NAME)['status']['phase'] == phase
        log(f'{phase} after {time.time() - began:.0f} s')
        if not self.has_gateway:
            self.application.move(eventually('the endpoints are printed', lambda: self.lab.access(cluster), 30))
        self.check(cluster)

    def check(self, cluster):
        count = len(self.acknowledged)
        eventually('writes continue', lambda: len(self.acknowledged) > count + 3)
        expected = set(self.acknowledged)
        # Patroni shows its configuration as it was in its last cycle.
        within(20, lambda: expected <= eventually('the application answers', self.application.numbers))
        lost = expected - self.application.numbers()
        assert not lost, f'{cluster} lacks {len(lost)} of {len(expected)} acknowledged writes'
        self.application.check(self.has_gateway)
        log(f'{cluster} has all {len(expected)} acknowledged writes')

    def travel(self):
        self.check(SOURCE)
        self.apply()
        self.lab.require('wait', f'em/{NAME}', '--for', 'phase=Ready', '--timeout', '140s')
        approval = eventually('the report asks for the approval',
                              lambda: self.printed(r'`lodestone (migrate approve [^`]*)`', 'report'), 60)
        self.lab.run(*approval[0].split(' --accept')[0].split(), '--wait=false')  # It can fail for an open risk.
        self.reach('Completed', DESTINATION)
        count = len(self.acknowledged)
        time.sleep(SECONDS)
        assert len(self.acknowledged) - count > SECONDS / 4, 'the application has hardly written'
        self.apply('goal: RolledBack')
        self.reach('RolledBack', SOURCE)


def main(name, directory):
    _, application, route = name.split('_')
    application = {'kubernetes': Kubernetes, 'patroni': Patroni}[application]
    has_gateway, lab = {'gateway': True, 'direct': False}[route], Lab(directory, log)
    run(lab, lambda: RoundTrip(lab, application, has_gateway).travel())


main(*sys.argv[1:])
