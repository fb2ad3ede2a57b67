"""A real controller that protects a real etcd in a bucket. Time is skipped whenever all three are idle."""
import contextlib
import glob
import http.client
import json
import os
import random
import re
import sqlite3
import ssl
import subprocess
import time
from pathlib import Path

from bucket import Bucket
from clock import DAY, HOUR, MINUTE, WEEK, Clock
from cluster import TLS_URL, Cluster
from records import dig, seconds_of, time_text
from server import ENDPOINT, Server, kind_of
from system import Service, mount_memory, shell, within

LOG_INTERVAL = 5
# A watch ends after 30 seconds without an answer.
LONG_STEP = 20
RECORDS = '/apis/lodestone.dev/v1alpha1/namespaces/default'
IMPORT = ['import', 'prod', '--endpoints', TLS_URL, '--cacert', 'ca.crt', '--cert', 'client.crt', '--key', 'client.key']
X509_V_FLAG_NO_CHECK_TIME = 0x200000


class Failure(Exception):
    """The story cannot continue."""


class Lab:
    def __init__(self):
        self.out, self.began, self.complaints = os.getcwd(), time.time(), []
        self.deadline = 300  # Of each wait, in real seconds.
        shell('ip', 'link', 'set', 'lo', 'up')
        mount_memory(root := f'{self.out}/memory')
        os.chdir(root)
        self.chance = random.Random(os.environ['AGE_SEED'])
        self.clock = Clock(f'{self.out}/skip.so')
        self.now = self.clock.now
        self.environment = {'PATH': os.environ['PATH'], 'HOME': root, 'TMPDIR': root, **self.clock.environment,
                            'LODESTONE_KUBECONFIG': f'{root}/data/kubeconfig', 'AWS_EC2_METADATA_DISABLED': 'true',
                            'AWS_ACCESS_KEY_ID': 'controller', 'AWS_SECRET_ACCESS_KEY': 'only-for-this-test'}
        self.controller = Service([os.environ['LODESTONE'], 'controller', '--data-dir', f'{root}/data', '--etcd-dir',
                                   os.environ['ETCD_DIR']], f'{self.out}/controller.log', self.environment,
                                  own_session=False)
        self.cluster = Cluster(self.clock, self.chance, f'{self.out}/etcd.log')
        self.cluster.work()
        self.await_controller()

    def say(self, text):
        print(f'{time.time() - self.began:4.0f} s  {time_text(self.now())}  {text}')

    def expect(self, is_right, complaint):
        """The story continues after a complaint, and fails at its end."""
        if not is_right:
            self.complaints.append(complaint)
            self.say(f'WRONG: {complaint}')

    def at_most(self, limit, figure, name):
        self.say(f'{name}: {figure:,} (limit {limit:,})')
        self.expect(figure <= limit, f'{name}: {figure:,} is above {limit:,}')

    # What a user does

    def command(self, *words, user='controller'):
        """Runs lodestone; returns its exit code and its output."""
        try:
            done = subprocess.run([os.environ['LODESTONE'], *map(str, words)], input='', text=True,
                                  env={**self.environment, 'AWS_ACCESS_KEY_ID': user}, timeout=self.deadline,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        except subprocess.TimeoutExpired:
            return 124, f'no end within {self.deadline} s'
        return done.returncode, done.stdout.strip()

    def require(self, *words):
        code, said = self.command(*words)
        if code:
            raise Failure(f'lodestone {words[0]}: {said}')

    def protect(self, *options, has_versions=False, has_locks=False, lock_seconds=WEEK):
        self.lock_seconds = lock_seconds
        self.bucket = Bucket(self.now, has_versions, has_locks)
        self.server = Server(self.bucket)
        self.require(*IMPORT, '--to', 's3://vault', '--s3-endpoint', ENDPOINT, *options)
        self.patch_backup(copiedKey=dig(self.read(f'{RECORDS}/etcdbackups'), 'items.0.status.keyID'))
        if has_locks:
            self.patch_backup(storage={'s3': {'lock': {'duration': f'{lock_seconds}s'}}})
        self.await_log()

    def patch_backup(self, **fields):
        self.require('patch', 'ec', 'prod', '-p', json.dumps({'spec': {'backup': fields}}))

    def renew_certificate(self):
        self.cluster.issue_certificate('client')
        self.require(*IMPORT)

    def restart_as_recorder(self):
        """Starts the controller as if it had stored the segments itself, so that it does not read them all."""
        self.bucket.is_down = True
        self.restart_controller()
        maps = self.field('status.backup.maps')
        maps[0]['checkedTime'] = time_text(self.now() + 1)
        maps[0]['checks'].update(readAfter=1, readThrough=self.cluster.ledger[-1].revision)
        if not self.try_to_read(f'{RECORDS}/etcdclusters/prod/status', {'status': {'backup': {'maps': maps}}}):
            raise Failure('the controller refuses a patch of the status')
        self.controller.kill()
        self.clock.skip_to(self.now() + 2)
        self.bucket.is_down = False
        self.restart_controller()

    def remove_stored_field(self, path):
        """Makes the cluster a record of an earlier release; no write of the API removes a field that protects."""
        self.controller.kill()
        with contextlib.closing(sqlite3.connect('data/store.db')) as store, store:
            store.execute('UPDATE records SET document = CAST(json_remove(CAST(document AS TEXT), ?) AS BLOB) '
                          'WHERE instr(document, CAST(? AS BLOB))', (f'$.{path}', '"provider":"Imported"'))
        self.restart_controller()

    def restart_controller(self):
        self.controller.kill()
        self.controller.start()
        self.await_controller()

    # What a user sees

    def try_to_read(self, path, patch=None):
        with contextlib.suppress(OSError, http.client.HTTPException):
            context = ssl.create_default_context(cafile='data/api/ca.crt')
            context.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
            token = Path('data/api/admin.token').read_text().strip()
            with contextlib.closing(http.client.HTTPSConnection('127.0.0.1', 7420, context=context, timeout=60)) as api:
                headers = {'Authorization': f'Bearer {token}', 'Content-Type': 'application/merge-patch+json'}
                api.request('PATCH' if patch else 'GET', path, patch and json.dumps(patch), headers)
                answer = api.getresponse()
                return json.load(answer) if answer.status == 200 else None

    def read(self, path):
        if not (found := within(self.deadline, lambda: self.try_to_read(path), 0.1)):
            raise Failure(f'the controller does not serve {path}')
        return found

    def await_controller(self):
        self.read(f'{RECORDS}/etcdclusters')

    def field(self, path, default=None):
        return dig(self.read(f'{RECORDS}/etcdclusters/prod'), path, default)

    def time_field(self, path):
        return seconds_of(self.field(path, time_text(0)))

    def report(self):
        return self.read('/report')['clusters'][0]

    def objects(self, *kinds):
        return [key for key in list(self.bucket.live_keys) if kind_of(key) in kinds]

    def segments(self):
        """Sorted pairs: the revision before a segment, and its last one."""
        return [tuple(map(int, re.search(r'(\d+)-(\d+)\.log', key).groups()))
                for key in self.objects('segment', 'merged')]

    def memory(self, name):
        """A figure of the controller's /proc/PID/status, in MiB."""
        status = Path(f'/proc/{self.controller.process.pid}/status').read_text()
        return int(re.search(name + r':\s*(\d+)', status)[1]) >> 10

    # How time passes

    def settle(self):
        """Waits until all is idle. A thread that waits for a processor is not, so load causes no early skip."""
        if self.controller.has_ended():
            raise Failure(f'the controller has ended with code {self.controller.process.returncode}')
        pids = [self.controller.process.pid, self.cluster.service.process.pid, os.getpid()]
        idle_rounds, pause, end = 0, 0.001, time.time() + self.deadline
        while idle_rounds < 2:
            answered = self.server.answered
            if self.server.active or any(map(self.clock.is_busy, pids)) or answered != self.server.answered:
                if time.time() > end:
                    raise Failure(f'the controller is busy for {self.deadline} s')
                idle_rounds, pause = 0, min(pause * 1.3, 0.02)
                time.sleep(pause)
            else:
                idle_rounds += 1

    def skip_to(self, moment):
        self.settle()
        # The etcd of a trial restore starts in real time.
        if glob.glob(trials := 'data/members/default/*-drill-*'):
            within(min(self.deadline, moment - self.now()), lambda: not glob.glob(trials), 0.1)
            self.settle()
        self.clock.skip_to(moment)
        self.settle()

    def step(self, seconds=LOG_INTERVAL):
        """Writes one revision, and lets time pass."""
        stored, entry = self.server.stored_segments, self.cluster.work()
        self.settle()
        entry.seen = self.now()
        self.skip_to(entry.sent + seconds)
        if stored == self.server.stored_segments:
            time.sleep(0.1)  # etcd serves a watch that is behind only every 100 ms of real time.

    def live_to(self, moment, step=LOG_INTERVAL):
        while self.now() < moment:
            self.step(step)

    def live(self, seconds, step=LOG_INTERVAL):
        self.live_to(self.now() + seconds, step)

    def lives_to_see(self, condition, step=LOG_INTERVAL, limit=20 * MINUTE):
        end = self.now() + limit
        while not (is_met := condition()) and self.now() < end:
            self.step(step)
        return is_met

    def live_until(self, name, condition, step=LOG_INTERVAL):
        if not self.lives_to_see(condition, step):
            raise Failure(f'this does not happen: {name}')

    def await_log(self):
        revision = self.cluster.ledger[-1].revision
        self.live_until('the log stores a new change', lambda: any(last > revision for _, last in self.segments()))

    def await_check(self):
        began = self.now()
        self.live_until('a check', lambda: self.time_field('status.backup.maps.0.checkedTime') >= began, LONG_STEP)

    def next_backup(self, pause=HOUR):
        """Skips a time without writes, after which a backup is due."""
        known = set(self.objects('manifest'))
        for seconds in pause, 1, 1:  # The watch connects again before the next write.
            self.skip_to(self.now() + seconds)
        self.live_until('a scheduled backup', lambda: set(self.objects('manifest')) - known)
        self.await_log()

    def pass_days(self, count):
        for _ in range(count):
            self.next_backup(DAY)
