"""The conditions of gateways and hosts, compared with their processes."""
from collections.abc import Iterator

from records import dig
from status.clusters import shares_machine
from status.doubts import PASS, Wrong
from status.scene import Scene, is_present, name_of
from system import processes


def instances() -> int:
    """A life has one gateway."""
    return len(processes('\0gateway\0'))


def gateway_available(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') != 'True':
        return
    if not instances():
        yield Wrong('True, but no instance runs', PASS)
    truth = scene.truths.get(dig(record, 'spec.clusterRef.name'))
    # A migration can have sent it to another cluster.
    if truth and truth.is_down and not scene.records['EtcdMigration']:
        yield Wrong('True, but no member of its cluster serves', PASS)


def gateway_ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    if claim.get('status') != 'True':
        return
    yield from gateway_available(claim, record, scene)
    if not is_present(claim, record):
        yield Wrong('True of a former generation', PASS)
    elif (running := instances()) < dig(record, 'spec.replicas', 1):
        yield Wrong(f'True, but {running} instances run', PASS)


def gateway_placed(claim: dict, record: dict, _: Scene) -> Iterator[Wrong]:
    urls = [each['endpoint'] for each in dig(record, 'status.instances', []) if each.get('endpoint')]
    if claim.get('status') == 'True' and shares_machine(urls):
        yield Wrong('True, but instances share a machine', PASS, ', '.join(urls))


def host_ready(claim: dict, record: dict, scene: Scene) -> Iterator[Wrong]:
    agent = scene.life.lab.agents.get(name_of(record))
    if agent and (claim.get('status') == 'True') != (agent.process is not None):
        fact = 'runs' if agent.process else 'does not run'
        yield Wrong(f'{claim.get("status")} {claim.get("reason")}, but its agent {fact}', PASS)
