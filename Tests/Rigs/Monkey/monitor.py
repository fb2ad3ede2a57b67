"""The oracles that judge while the life continues."""
import contextlib
import http.client
import re
import time
import urllib.request

from etcd import tls_context
from records import dig

GREEN_LIMIT, OUTAGE_LIMIT = 45, 60
# docs/inspections.md allows a hash of up to 6.8 MiB by default.
LARGEST_HASH = 7 << 20


def check_services(life):
    for service in [*life.lab.controllers, *life.lab.agents.values()]:
        if service.has_ended():
            life.complain('crash', f'exit code {service.process.returncode}; see {service.log}')
            service.start()


def check_outage(life):
    clients = life.clients
    if time.time() - clients.last < 4:
        return
    state = dig(life.lab.report(life.current), 'state')
    gap = time.time() - clients.last
    life.log(f'    no write for {gap:.0f} s; report: {state}; {clients.error[-110:]}')
    if state == 'OK' and gap > GREEN_LIMIT:
        life.complain('green', f'OK after {gap:.0f} s without a write: {clients.error}')
    if not life.troubles and min(gap, time.time() - life.calm_since) > OUTAGE_LIMIT:
        life.complain('outage', f'{OUTAGE_LIMIT} s without a write or a fault: {clients.error}')


def metrics(member, certificates, *names):
    """The sum of each metric; zeros if the member does not answer."""
    page = ''
    url = member.get('listen-metrics-urls', member['url']).split(',')[0]
    with contextlib.suppress(OSError, http.client.HTTPException):
        context = tls_context(certificates) if url.startswith('https') else None
        with urllib.request.urlopen(f'{url}/metrics', timeout=2, context=context) as answer:
            page = answer.read().decode()
    return [sum(map(float, re.findall(f'\n{name}\\S* (\\S+)', page))) for name in names]


def hash_counts(member, certificates):
    """How many hashes a large member has computed, and how many its clients have asked for; otherwise None."""
    size, computed, asked = metrics(
        member, certificates, 'etcd_mvcc_db_total_size_in_use_in_bytes', 'etcd_mvcc_hash_rev_duration_seconds_count',
        'grpc_server_started_total{grpc_method="HashKV"')
    return (computed, asked) if size > LARGEST_HASH else None


def check_holds(life, former):
    """No large member that serves the client computes a hash for Lodestone. Its peers ask too, but not by gRPC."""
    name, (_, certificates) = life.clients.way
    counts = {member['pid']: hash_counts(member, certificates) for member in life.lab.members(name)}
    began = time.time()
    time.sleep(1)
    if life.migration:
        life.migration.follow()
    if life.may_hold or name != life.current or life.clients.acknowledged[-1].time < began:
        counts = {}
    for pid, present in counts.items():
        if present and former.get(pid):
            life.judged['holds'] += 1
            if all(new > old for new, old in zip(present, former[pid])):
                life.complain('frozen', f'the hashes of process {pid} of {name} rose from {former[pid]} to {present}')
    former.clear()
    former.update(counts)
