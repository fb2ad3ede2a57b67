"""One life from its set-up to its last oracle."""
import random
import time

import accusations
import clients
import divergence
import faults
import imported
import merging
import migration
import monitor
import operations
import restores
import settling
import storages
from age.promises import Promises
from age.start import grow_old
from etcd import PASSWORD
from lab import SetUpFailed
from nodes import causes, nights, splits
from retired import steps as retirements
from specs import fields
from specs.protection import OFF
from status import advice, hands
from status.history import HistoryOracle
from status.oracle import StatusOracle
from system import within

STEPS = {name.removeprefix('step_'): step
         for module in (clients, divergence, faults, fields, imported, merging, migration, operations, restores,
                        storages, nights, causes, splits, hands, retirements)
         for name, step in vars(module).items() if name.startswith('step_')}


def backup_spec(life):
    features = life.plan.features
    if features & {'s3', 'copy'}:
        life.storages.insert('s3' not in features, storages.Bucket(life.lab, 'lock' in features))
    spec = {'interval': '1m' if 'often' in features else '1h', 'retention': {'keepLast': 3, 'daily': 0},
            'storage': life.storages[0].spec, 'log': {'interval': '2s'} if 'log' in features else OFF, 'drill': OFF,
            'encryption': operations.ENCRYPTION if 'key' in features else OFF}
    if 'copy' in features:
        spec['copies'] = [{'name': 'second', 'storage': life.storages[1].spec}]
    else:
        del life.storages[1:]
    return spec


def create_cluster(life):
    lab, plan = life.lab, life.plan
    life.storages = [storages.Directory(lab)]
    lab.start(plan.place)
    operations.add_key(life)
    spec = life.manifest = {'inspections': {'checkup': {'checks': {'host': OFF, 'version': OFF}}}}
    if 'defaults' not in plan.features:
        spec['backup'] = backup_spec(life)
    if plan.place == 'imported':
        life.imported = imported.ImportedCluster(lab, plan)
        life.tolerated.add('BackupsNotEncrypted')  # The import begins its backup before this edit.
        return lab.change('ec', 'a', lambda record: life.protections.announce(record, {**record['spec'], **spec}))
    for user in ('root', 'app'):
        lab.create_secret(user, username=user, password=PASSWORD)
    if 'defaults' not in plan.features:
        spec['tls'] = {'automatic': True} if 'tls' in plan.features else OFF
    if 'users' in plan.features:
        spec['auth'] = operations.USERS
    spec['args'] = {'bcrypt-cost': '4'}  # On a busy machine, a usual login takes longer than the client waits.
    if lab.agents:
        spec['placement'] = {'replaceAfter': '30s'}
    spec.update(version=plan.version, size=plan.size)
    life.protections.expect_new('a', spec)
    return lab.apply('EtcdCluster', 'a', spec)


def begin(life):
    features, chance = life.plan.features, random.Random(life.plan.seed)
    life.log(f'seed {life.plan.seed}: {life.plan}')
    if not create_cluster(life):
        raise SetUpFailed('the cluster is refused')
    life.lab.require('wait', 'ec/a', '--timeout', '140s')
    if 'large' in features:
        with life.connect() as etcd:
            for number in range(550):
                etcd.put(f'ballast/{number}', 'x' * 16000)
    if 'gateway' in features:
        life.lab.require('expose', 'a', '--name', 'door', '--replicas', chance.choice([1, 2]))
    life.clients.start()
    if not within(60, lambda: life.clients.acknowledged and life.clients.lease):
        raise SetUpFailed(life.clients.error)
    life.status = StatusOracle(life)
    life.status.start()
    life.repeat(1, monitor.check_services, life)
    life.repeat(2, monitor.check_outage, life)
    life.repeat(2, lambda: life.protections.observe(life.lab.get('ec', life.current)))
    life.repeat(2, accusations.check_accusations, life)
    life.repeat(10, advice.check_advice, life, {})
    life.repeat(1.5, lambda: (move := life.migration) and move.follow())
    if 'large' in features:
        life.repeat(4, monitor.check_holds, life, {})
    if 'old' in features:
        grow_old(life)
    if 'standby' in features:
        migration.Migration(life, chance, is_standby=True).apply()


def live(life, numbers):
    begin(life)
    promises = Promises(life)
    promises.observe()
    life.repeat(2, promises.observe)
    history = HistoryOracle(life)
    life.repeat(1, history.look)
    for step in life.plan.steps:
        if step.number in numbers and not life.complaints:
            time.sleep(step.pause)
            life.log(f'step {step.number}: {step.name}')
            life.step = step.number
            life.judged['steps'] += 1
            STEPS[step.name](life, random.Random(step.seed))
            life.status.look_soon()
    for timer in life.timers:
        timer.join()
    life.log('the faults have ended')
    is_settled = settling.settle(life)
    settling.check_writes(life)
    if is_settled:
        life.log('settled')
        life.clients.check_watch()
        restores.await_check(life)
        settling.check_key_finding(life)
        settling.check_report(life)
        history.check()
        restores.check_drill(life)
        for debt in life.debts:
            debt()
        restores.check_latest(life)
        restores.check_promises(life)
        promises.check_at_end()
        life.status.end()
        settling.check_leftovers(life)
