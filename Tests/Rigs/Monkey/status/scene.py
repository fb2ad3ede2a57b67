"""One look: first what Lodestone claims, then what etcd and the storages have."""
import contextlib
import dataclasses
import http.client
import re

from lab import GROUP, Lab
from life import Life
from records import dig
from status.truth import Truth
from storages import location


def read_metrics(lab: Lab) -> list[tuple[str, dict[str, str], float]]:
    for port in range(7420, 7420 + len(lab.controllers)):
        with contextlib.suppress(OSError, http.client.HTTPException):
            with open(f'{lab.data}/api/admin.token') as token, lab.connections.to(port) as connection:
                connection.request('GET', '/metrics', headers={'Authorization': 'Bearer ' + token.read().strip()})
                page = connection.getresponse().read().decode()
            return [(name, dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)) for name, labels, value
                    in re.findall(r'^lodestone_((?:cluster|member|migration)_\w+)\{(.*)\} (\S+)$', page, re.M)]
    return []


def name_of(record: dict) -> str:
    return record['metadata']['name']


def is_deleted(record: dict) -> bool:
    return 'deletionTimestamp' in record['metadata']


def is_present(claim: dict, record: dict) -> bool:
    """Whether a condition is about the present spec."""
    return claim.get('observedGeneration') == dig(record, 'metadata.generation')


@dataclasses.dataclass
class Scene:
    life: Life
    records: dict[str, list[dict]]  # By kind.
    report: dict
    metrics: list[tuple[str, dict[str, str], float]]
    truths: dict[str, Truth] = dataclasses.field(default_factory=dict)  # The clusters that are open to clients.
    listings: dict[tuple[str, str], list[str]] = dataclasses.field(default_factory=dict)

    @classmethod
    def read(cls, life: Life) -> 'Scene | None':
        """None if no controller answers."""
        lab = life.lab
        lists = {'EtcdCluster': lab.get('ec'), 'EtcdMigration': lab.get('em'), 'EtcdBackup': lab.get('eb')}
        if life.plan.place != 'imported':
            lists['EtcdGateway'] = lab.get('eg')
        if lab.agents:
            lists['EtcdHost'] = lab.read(f'/apis/{GROUP}/etcdhosts')
        report, metrics = lab.read('/report'), read_metrics(lab)
        if not (report and all(lists.values())):
            return None
        return cls(life, {kind: found['items'] for kind, found in lists.items()}, report, metrics)

    def record(self, kind: str, name: str) -> dict:
        return next((record for record in self.records[kind] if name_of(record) == name), {})

    def reported(self, section: str, name: str) -> dict:
        return next((found for found in self.report.get(section, []) if found['name'] == name), {})

    def metric(self, name: str, **labels: str) -> float | None:
        return next((value for found, its, value in self.metrics if found == name and labels.items() <= its.items()),
                    None)

    def objects(self, storage: dict, cluster: str) -> list[str] | None:
        """The paths in a storage; None if it is not one of the monkey's own."""
        if storage.get('type') == 'Directory':
            storage = {'path': f'{self.life.lab.root}/backups', **storage}  # The controller's own directory.
        if storage.get('type') in ('Directory', 'S3'):
            for own in self.life.storages:
                if location(own.spec, cluster) == location(storage, cluster):
                    if (own.disk, cluster) not in self.listings:
                        self.listings[own.disk, cluster] = own.objects(cluster)
                    return self.listings[own.disk, cluster]
        return None
