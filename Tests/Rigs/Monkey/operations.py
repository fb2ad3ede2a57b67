"""The steps in which a user changes a cluster."""
import os
import time

from faults import step_kill_controller
from records import dig
from specs.protection import OFF, without_refusals
from system import etcd_versions, shell, within

USERS = {'enabled': True, 'secretRef': {'name': 'root'},
         'users': [{'name': 'app', 'secretRef': {'name': 'app'}, 'roles': ['all']}],
         'roles': [{'name': 'all', 'permissions': [{'prefix': ''}]}]}
ENCRYPTION = {'secretRef': {'name': 'backup-keys'}}


def step_scale(life, chance):
    present = life.field('spec.size')
    life.edit('size', chance.choice([size for size in (1, 3, 3, 3, 5) if size != present]))


def step_upgrade(life, chance):
    versions, present = etcd_versions(), life.field('spec.version')
    at = versions.index(present) if present in versions else 0
    if choices := versions[at + 1:at + 3] * 3 + versions[max(at - 1, 0):at]:
        life.edit('version', chance.choice(choices))


def step_setting(life, chance):
    life.edit(*chance.choice([
        ('args.max-txn-ops', str(chance.randrange(200, 999))), ('args.snapshot-count', '100'),
        ('storage.quota', f'{chance.randrange(1, 5)}Gi'), ('tuning.batchLimit', chance.randrange(500, 9000))]))


def step_bad_setting(life, chance):
    """etcd does not start with this value."""
    life.edit_for(chance.randrange(5, 40), 'args.auth-token', 'nonsense')


def step_hibernate(life, chance):
    life.edit_for(chance.randrange(1, 25), 'hibernated', True)


def step_switch_tls(life, _):
    life.edit('tls', OFF if life.has('tls') else {'automatic': True})


def step_switch_users(life, _):
    life.had_users = True
    life.edit('auth', {'enabled': False, 'secretRef': USERS['secretRef']} if life.field('spec.auth.enabled') else USERS)


def step_revert(life, _):
    if life.history:
        life.edit(*life.history.pop(), remember=False)


def step_apply_again(life, chance):
    """Applies the first manifest, which does not know the later edits. It declines nothing, so nothing may end."""
    options, is_shortest = chance.choice([[], ['--server-side', '--force-conflicts']]), chance.random() < 0.5
    if 'edit' in life.troubles or not (record := within(40, lambda: life.lab.get('ec', life.current))):
        return
    spec = {name: value for name, value in without_refusals(life.manifest).items()
            if not (is_shortest and name in ('tls', 'auth', 'backup'))}
    # The owner keeps up with upgrades and with new addresses.
    spec.update({name: value for name, value in record['spec'].items() if name in ('provider', 'version', 'endpoints')})
    if 'auth' not in spec and dig(record, 'spec.auth.enabled'):  # Who leaves the manifest loses access.
        spec['auth'] = {name: USERS[name] for name in ('secretRef', 'users', 'roles')}
    if life.lab.apply('EtcdCluster', dig(record, 'metadata.name'), life.protections.announce(record, spec), *options):
        life.judged['manifests'] += 1
    else:
        life.note('the first manifest is not accepted')


def step_backup(life, _):
    life.lab.run('backup', life.current, '--wait=false')


def step_operation(life, chance):
    words = chance.choice([['defrag'], ['restart'], ['move-leader'], ['compact', '--all'], ['inspect']])
    life.lab.run(*words, life.current, '--wait=false')


def add_key(life, *options):
    keys = shell(os.environ['LODESTONE'], 'backup', 'key', 'new', *options).stdout
    with open(life.key_file, 'w') as file:
        file.write(keys)
    return life.lab.run('apply', '-f', life.key_file)


def step_new_key(life, chance):
    """Turns encryption on, or changes its key, and sometimes seals what is stored."""
    time.sleep(1)  # A key is named after its second.
    if add_key(life, '--add-to', life.key_file) and life.edit('backup.encryption', ENCRYPTION, remember=False):
        life.tolerated.add('BackupsNotEncrypted')
        if chance.random() < 0.5:
            life.lab.run('backup', 'seal', life.current, '--former-keys', '--wait=false')


def step_drain(life, chance):
    name = chance.choice(sorted(life.lab.agents))
    if 'drain' not in life.troubles and life.lab.run('host', 'drain', name, '--wait=false'):
        life.trouble('drain', chance.randrange(5, 40), lambda: life.lab.insist('host', 'uncordon', name))


def step_delete(life, chance):
    if life.migration or 'edit' in life.troubles:
        return
    lab, name, uid = life.lab, life.current, life.field('metadata.uid')

    def is_back():
        return lab.run('undelete', name, '--wait=false') or dig(lab.get('ec', name), 'metadata.uid', uid) != uid
    life.troubles.add('deletion')
    if lab.run('delete', 'ec', name, '--unprotect', '--wait=false'):
        if chance.random() < 0.3:
            step_kill_controller(life, chance)
        if not within(150, lambda: lab.request('GET', lab.path('ec', name))[0] == 404):
            life.complain('stuck', 'the deletion does not end')
        time.sleep(chance.randrange(0, 5))
        if not within(120, is_back, 5):
            life.complain('stuck', 'undelete is refused')
    life.trouble('deletion', 1)
