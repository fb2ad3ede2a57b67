"""Patroni as a client of a cluster that moves."""
import json
import pathlib
import shutil
import time

import psycopg2

from patroni_node import Node
from stages import eventually
from system import mount_memory
from trial import background, log


class Pair:
    """Two nodes of Patroni; each PostgreSQL is asked for its role five times a second."""

    def __init__(self, access, login):
        self.home, self.login, self.seen = pathlib.Path('/run/patroni'), login, []
        mount_memory('/run')
        shutil.copytree('.build-companions/patroni-4.1.6/patroni', self.home / 'patroni')
        shutil.chown(self.home, 'postgres')
        timing = {'ttl': 30, 'loop_wait': 5, 'retry_timeout': 10}
        self.nodes = [Node(self.home, self.settings(access), timing, 'first', '8001', '5001')]
        eventually('the first node is the primary', self.nodes[0].is_primary)
        self.nodes.append(Node(self.home, self.settings(access), timing, 'second', '8002', '5002'))
        eventually('the second node is a replica', lambda: self.nodes[1].has_role('replica'))
        background(self.watch)

    def settings(self, access):
        tls = pathlib.Path(shutil.copytree(access[1], self.home / f'tls-{time.time()}'))
        for path in (tls, *tls.iterdir()):
            shutil.chown(path, 'postgres')
        return {'hosts': [url.split('//')[1] for url in access[0]], 'protocol': 'https', 'use_proxies': True,
                'cacert': f'{tls}/ca.crt', 'cert': f'{tls}/tls.crt', 'key': f'{tls}/tls.key', **self.login}

    def watch(self):
        cursors = {}
        while True:
            primaries = ()
            for port in (5001, 5002):
                try:
                    if port not in cursors:
                        cursors[port] = psycopg2.connect(host='127.0.0.1', port=port, user='postgres').cursor()
                    cursors[port].execute('select not pg_is_in_recovery()')
                    primaries += (port,) * cursors[port].fetchone()[0]
                except psycopg2.Error:
                    cursors.pop(port, None)
            self.seen.append(primaries)
            time.sleep(0.2)

    def move(self, number, access):
        """Gives a node new addresses; it starts again with a new lease, while its PostgreSQL keeps running."""
        node = self.nodes[number]
        file = node.log.with_suffix('.yml')
        file.write_text(json.dumps(json.loads(file.read_text()) | {'etcd3': self.settings(access)}))
        node.restart()

    def check(self, what, after):
        time.sleep(after)
        assert set(self.seen) == {(5001,)}, f'{what}: the primaries were {set(self.seen)}'
        log(f'{what}: one primary in all {len(self.seen)} looks')

    def fail_over(self):
        self.nodes[0].kill()
        began = time.time()
        eventually('the replica takes over from a dead primary', self.nodes[1].is_primary)
        log(f'the replica has taken over {time.time() - began:.0f} s after the death of the primary')
