"""Every condition of every kind: the function that judges it, or why a life cannot, with the suite that does.

A function gets the condition, which is empty if the record lacks it, the record and the scene.
ConditionOracleTests reads this file: each type and each kind in Sources needs an entry, and each suite must exist.
"""
from typing import NamedTuple

from status import backups, clusters, moves, processes


class Elsewhere(NamedTuple):
    suite: str
    reason: str


CONDITIONS = {
    ('EtcdCluster', 'Ready'): clusters.ready,
    ('EtcdCluster', 'Available'): clusters.available,
    ('EtcdCluster', 'Progressing'): clusters.progressing,
    ('EtcdCluster', 'Paused'): clusters.paused,
    ('EtcdCluster', 'Consistent'): clusters.consistent,
    ('EtcdCluster', 'UsersReady'): clusters.users_ready,
    ('EtcdCluster', 'UsersRequired'): clusters.users_required,
    ('EtcdCluster', 'LearnersReady'): clusters.learners_ready,
    ('EtcdCluster', 'Restored'): clusters.restored,
    ('EtcdCluster', 'Slow'): clusters.slow,
    ('EtcdCluster', 'Placed'): clusters.placed,
    ('EtcdCluster', 'BackupReady'): backups.backup_ready,
    ('EtcdCluster', 'Logged'): backups.logged,
    ('EtcdCluster', 'Encrypted'): backups.encrypted,
    ('EtcdCluster', 'Drilled'): backups.drilled,
    ('EtcdCluster', 'Refillable'): Elsewhere('StandbyStageTests', 'a standby gets the version of its source'),
    ('EtcdCluster', 'ResourcesEnforced'): Elsewhere('MemoryClusterTests', 'a life has no control groups of its own'),
    ('EtcdCluster', 'StorageApplied'): Elsewhere('MemoryClusterTests', 'a life keeps no other storage for long'),

    ('EtcdBackup', 'Ready'): backups.ready,
    ('EtcdBackup', 'Stored'): backups.stored,
    ('EtcdBackup', 'Consistent'): backups.consistent,
    ('EtcdBackup', 'Removed'): backups.removed,
    ('EtcdBackup', 'NodeFilesFit'): Elsewhere('NodeFileStoryTests', 'a life has no control plane of Kubernetes'),

    ('EtcdMigration', 'Ready'): moves.ready,
    ('EtcdMigration', 'Synced'): moves.synced,
    ('EtcdMigration', 'Proven'): moves.proven,
    ('EtcdMigration', 'SourceFrozen'): moves.source_frozen,
    ('EtcdMigration', 'DestinationFrozen'): moves.destination_frozen,
    ('EtcdMigration', 'WayBack'): moves.way_back,
    ('EtcdMigration', 'RevisionRaised'): moves.revision_raised,
    ('EtcdMigration', 'CutOver'): moves.cut_over,
    ('EtcdMigration', 'Steady'): Elsewhere('MigrationTroubleTests', 'it counts the refills of an hour'),
    ('EtcdMigration', 'CatchingUp'): Elsewhere('CatchUpTests', 'the client of a life never outruns a destination'),
    ('EtcdMigration', 'LeasesKept'): Elsewhere('LeaseLedgerTests', 'etcd does not show who renews a lease; see `lock`'),
    ('EtcdMigration', 'SourceServes'): Elsewhere('LockSimulationTests', 'it records the moment of a failover'),
    ('EtcdMigration', 'KeysRemoved'): Elsewhere('MigrationRulesTests', 'a life moves only whole clusters'),

    ('EtcdGateway', 'Ready'): processes.gateway_ready,
    ('EtcdGateway', 'Available'): processes.gateway_available,
    ('EtcdGateway', 'Placed'): processes.gateway_placed,
    ('EtcdHost', 'Ready'): processes.host_ready,
    ('EtcdHost', 'AgentSupported'): Elsewhere('HostStepTests', 'all agents of a life have one version'),
    ('EtcdInspection', 'Ready'): Elsewhere('InspectionStepTests', 'its verdict is judged at the cluster'),
    ('EtcdHostPool', 'Ready'): Elsewhere('PoolStepTests', 'a life has no Kubernetes'),
    ('EtcdNotifier', 'Ready'): Elsewhere('NotifierStepTests', 'a life has no notifier'),
    ('EtcdRollout', 'Ready'): Elsewhere('WaveStepTests', 'a life has no fleet'),
    ('EtcdTrafficPolicy', 'Ready'): Elsewhere('TrafficPolicyStepTests', 'a life has no traffic policy'),
    ('custom resource', 'Accepted'): Elsewhere('CustomResourceTests', 'a life has no Kubernetes'),
    ('custom resource', 'ClientsMoved'): Elsewhere('ClientRouteTests', 'a life has no Kubernetes'),
}
