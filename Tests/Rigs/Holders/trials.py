"""One trial of `run`, in namespaces of its own: trials.py NAME DIRECTORY-FOR-LOGS."""
import contextlib
import itertools
import os
import signal
import sys
import time

from etcd import PASSWORD, Etcd, first
from lab import Lab
from operations import USERS
from pair import Pair
from records import condition, dig
from specs.protection import OFF
from stages import eventually
from system import etcd_versions
from trial import background, log, run

LOGIN = {'username': 'app', 'password': PASSWORD}


def create(size, has_gateway, cost=4):
    lab.start('local')
    for user in ('root', 'app'):
        lab.create_secret(user, username=user, password=PASSWORD)
    lab.apply('EtcdCluster', 'a', {'version': etcd_versions()[0], 'size': size, 'tls': {'automatic': True},
                                   'auth': USERS, 'backup': OFF, 'args': {'bcrypt-cost': str(cost)}})
    lab.require('wait', 'ec/a', '--for', 'condition=UsersReady', '--timeout', '140s')
    if has_gateway:
        lab.require('expose', 'a')
    return lab.access('a')


def migrate(*words):
    return lab.require('migrate', *words, limit=400)


def begin_move(*words, risks=()):
    """A source with users cannot be frozen."""
    return migrate(*words, '--without', 'backup', '--accept', ','.join(['SourceWritable', *risks]))


def status(name, path):
    return dig(lab.get('em', name), 'status.' + path)


def connect(access, user='app', timeout=8):
    return Etcd(access[0][0], access[1], user, timeout)


def patroni_gateway():
    pair = Pair(create(3, has_gateway=True), LOGIN)
    begin_move('a', 'b', '--automatic', '--way-back')
    pair.check('the cut-over', after=70)
    migrate('rollback', 'a-to-b')
    assert status('a-to-b', 'wayBack.state') == 'Returned'
    pair.check('the way back', after=70)
    lab.require('delete', 'em', 'a-to-b')
    assert dig(lab.get('ec', 'b'), 'status.retirement.successor') == 'a'
    lab.require('delete', 'ec', 'b', '--unprotect')
    begin_move('a', 'c', '--standby')
    assert 'equal to the source' in migrate('failover', 'a-to-c', '--yes')
    pair.check('the practised failover', after=70)
    pair.fail_over()


def patroni_direct():
    pair = Pair(create(1, has_gateway=False), LOGIN)
    for source, destination, order in (('a', 'b', (1, 0)), ('b', 'c', (0, 1))):
        begin_move(source, destination, '--automatic', '--freeze', 'None', risks=['LeasesWithoutGateway'])
        for number, seconds in zip(order, (100, 20)):
            pair.move(number, lab.access(destination))
            pair.check(f'node {number} uses {destination}', after=seconds)
    pair.fail_over()


class Holder:
    """Renews a lease that has a key; after an error, it logs in at the next endpoint."""

    def __init__(self, access, etcd, key, seconds, timeout=2):
        self.access, self.seconds, self.timeout = access, seconds, timeout
        self.lease, self.confirmed, self.is_active = etcd.grant(seconds), 0, True
        etcd.put(key, 'held', self.lease)
        background(self.renew, etcd.token)

    def renew(self, token):
        for url in itertools.takewhile(lambda _: self.is_active, itertools.cycle(self.access[0])):
            with contextlib.suppress(OSError), Etcd(url, self.access[1], not token and 'app', self.timeout) as etcd:
                etcd.token, token = etcd.token or token, None
                while self.is_active:
                    asked = time.time()
                    etcd.revision()  # Not every release checks the token of a renewal.
                    if first(etcd.call('Lease/LeaseKeepAlive', (1, self.lease)), 3):
                        self.confirmed = asked
                    time.sleep(self.seconds / 3)
            time.sleep(0.2)


def logins():
    access = create(1, has_gateway=True, cost=10)
    with connect(access) as etcd:
        holders = [Holder(access, etcd, f'held/{number}', 10, timeout=120) for number in range(300)]
    begin_move('a', 'b', '--automatic')
    began = time.time()
    eventually('all clients renew their leases', lambda: all(holder.confirmed > began for holder in holders))
    log(f'all 300 clients have arrived after {time.time() - began:.0f} s')
    eventually('no lease is carried any more', lambda: status('a-to-b', 'leases.carried') == 0)
    with connect(access) as etcd:
        assert len(etcd.keys('held/')[1]) == 300 and status('a-to-b', 'leases.ended') == 0


def leader(name):
    certificates = lab.access(name, '--members')[1]
    members = {member['name']: member for member in lab.members(name)}
    with Etcd(min(member['url'] for member in members.values()), certificates, 'root') as etcd:
        return next(members[found['name']]['pid'] for found in etcd.members() if found['id'] == etcd.leader())


def faults():
    """A holder stays at the members of the source, while both leaders hang and the controller is killed."""
    gateway, controller = create(3, has_gateway=True), lab.controllers[0]
    direct = lab.access('a', '--members')
    with connect(direct) as etcd:
        _, abandoned = (Holder(direct, etcd, key, 20) for key in ('lock/held', 'lock/abandoned'))

    def locks():
        with connect(gateway) as etcd:
            return set(etcd.keys('lock/')[1])
    begin_move('a', 'b', '--automatic', '--way-back', risks=['LeasesWithoutGateway'])
    abandoned.is_active = False
    eventually('only the abandoned lease ends', lambda: locks() == {'lock/held'})
    for name in ('a', 'b'):
        os.kill(pid := eventually('a member leads', lambda: leader(name)), signal.SIGSTOP)
        time.sleep(30)
        os.kill(pid, signal.SIGKILL)  # A leader that wakes up can revoke the leases that it takes for expired.
    controller.kill()
    controller.start()
    time.sleep(40)
    log(status('a-to-b', 'leases'))
    assert locks() == {'lock/held'} and status('a-to-b', 'leases.renewedAtSource') == 1
    assert status('a-to-b', 'leases.ended') == 0
    controller.kill()
    eventually('the lease ends without a controller', lambda: not locks())
    controller.start()
    eventually('the loss is reported', lambda: 'two holders' in lab.command('report', quiet=True)[1], 60)
    log(condition(lab.get('em', 'a-to-b'), 'LeasesKept'))


def lost_source():
    """A source that has lost a member is cut over; one that hangs is given up, and its return costs no write."""
    gateway, written = create(3, has_gateway=True), set()

    def write():
        while True:
            with contextlib.suppress(OSError), connect(gateway) as etcd:
                while True:
                    etcd.put(key := f'w/{time.time()}', '1')
                    written.add(key)
                    time.sleep(0.1)
            time.sleep(0.2)

    def check(excused):
        count = len(written)
        eventually('writes continue', lambda: len(written) > count + 10)
        expected = written - excused
        with connect(gateway) as etcd:
            assert not expected - set(etcd.keys('w/')[1])
        log(f'none of {len(expected)} acknowledged writes is lost')
    background(write)
    begin_move('a', 'b', '--standby', '--size', '1')
    os.kill(leader('a'), signal.SIGSTOP)
    assert 'equal to the source' in migrate('failover', 'a-to-b', '--yes')
    check(excused=set())
    begin_move('b', 'c', '--standby')
    os.kill(pid := leader('b'), signal.SIGSTOP)
    migrate('failover', 'b-to-c', '--yes', '--wait=false')
    last = {max(written)}
    eventually('the source is given up',
               lambda: condition(lab.get('em', 'b-to-c'), 'SourceServes').get('status') == 'False')
    os.kill(pid, signal.SIGCONT)
    eventually('the gateway is switched', lambda: status('b-to-c', 'gateways.switched'))
    check(excused=last)


lab = Lab(sys.argv[2], log)
run(lab, {each.__name__: each for each in (patroni_gateway, patroni_direct, logins, faults, lost_source)}[sys.argv[1]])
