"""The oracles that judge the cluster and its report once the faults have ended."""
import re
import shlex
import time

from clients import missing
from etcd import Etcd
from migration import is_switching
from records import condition, dig
from specs.protection import is_on
from system import listening_ports, processes, within

SETTLE_LIMIT, REPORT_LIMIT = 330, 150
COMMAND = re.compile(r'([`"])lodestone (?!edit|logs|describe|events|report|get|check)(.*?)\1')
# Warnings that rightly report faults a short time ago, a busy machine, or a choice of the life.
TOLERATED = {'MemberRestarted', 'LeaderChanges', 'ProposalsFailed', 'RequestsFail', 'SlowProbe', 'LogDiskSlow',
             'DatabaseSlow', 'NetworkSlow', 'ControllerBehind', 'WeakerThanSource', 'QuotaFillsUp',
             'MemberKeepsRestarting'}


def member_difference(member, spec):
    wanted = {'version': spec['version'], **spec.get('args', {})}
    if quota := dig(spec, 'storage.quota'):
        wanted['quota-backend-bytes'] = str(int(quota[:-2]) << {'Mi': 20, 'Gi': 30}[quota[-2:]])
    if limit := dig(spec, 'tuning.batchLimit'):
        wanted['backend-batch-limit'] = str(limit)
    if (real := {flag: member.get(flag) for flag in wanted}) != wanted:
        return f'runs with {real}, not {wanted}'
    has_tls = is_on(spec, 'tls')
    schemes = {url.split(':')[0] for side in ('client', 'peer') for url in member[f'listen-{side}-urls'].split(',')}
    if schemes != {'https' if has_tls else 'http'}:
        return f'listens with {schemes}'
    try:
        with Etcd(member['url'], member['certificates']) as stranger:
            is_open = bool(stranger.revision())
    except OSError:
        is_open = False
    # With TLS, the name in the certificate is a user.
    if is_open == dig(spec, 'auth.enabled', False) and not (is_open and has_tls):
        return f'{"serves" if is_open else "refuses"} a client without a user'


def difference(life):
    """How the real cluster differs from its record; None if it does not."""
    if move := life.migration:
        status = move.status()
        if status.get('phase') != (move.goal or 'Ready') or is_switching(status):
            # After the cut-over, `migrate rollback` shows the message of the way back.
            message = dig(status, 'wayBack.message') or status.get('message')
            return f'the migration is {status.get("phase")}, not {move.goal or "Ready"}: {message}'
        move.follow()
    record = life.lab.get('ec', life.current)
    progress, phase = condition(record, 'Progressing'), dig(record, 'status.phase')
    if not record or progress.get('status') == 'True' or progress.get('reason', 'UpToDate') != 'UpToDate':
        return f'Progressing {progress.get("status")} {progress.get("reason")}: {progress.get("message")}'
    if phase != 'Running' or dig(record, 'status.observedGeneration') != dig(record, 'metadata.generation'):
        return f'phase {phase}: {condition(record, "Ready").get("message")}'
    voters, size = life.voters(), dig(record, 'spec.size', life.plan.size)
    if len(voters) != size or voters[0]['listed'] != size or len(life.lab.members(life.current)) != size:
        return f'{len(voters)} voters serve instead of {size}'
    shown = {member['name'] for member in dig(record, 'status.members', [])}
    if shown != {member['name'] for member in voters}:
        return f'the record shows the members {sorted(shown)}'
    for member in [] if life.imported else voters:
        if found := member_difference(member, record['spec']):
            return f'{member["name"]} {found}'
    if time.time() - life.clients.last > 3:
        return f'the client cannot write: {life.clients.error}'


def follow_remedy(life, text):
    """Does what a message asks for, as a person would, but each thing at most twice; returns whether it did."""
    # The owner of a migration decides about its risks.
    commands = [] if '--accept' in text else [command for _, command in COMMAND.findall(text)]
    needs_gateway = 'set spec.cutover.freeze to Gateway' in text
    needs_tls = f'turn TLS on at {life.current} first' in text and not life.has('tls')
    note = f'a person had to act: {text[:420]}'
    # This advice is right only after the owner has replaced every member that the record names.
    needs_endpoints = ('correct spec.endpoints' in text and life.imported
                       and not set(life.field('spec.endpoints', [])) & set(life.imported.access()[0]))
    needs_args = (text.startswith('FlagsDangerous: --snapshot-count=100:') and 'correct spec.args' in text
                  and life.field('spec.args.snapshot-count') == '100')
    needs_login = re.search(f'give (\\S+) the same spec.auth as {life.current}\\b', text)
    is_advice = commands or needs_gateway or needs_tls or needs_endpoints or needs_args or needs_login
    if not is_advice or life.notes.count(note) >= 2:
        return False
    life.note(note)
    if needs_login:
        life.edit('auth', life.field('spec.auth'), ('ec', needs_login[1]), remember=False)
    elif needs_gateway:
        life.migration.apply()
    elif needs_tls:
        life.edit('tls', {'automatic': True}, remember=False)
    elif needs_args:
        life.edit('args.snapshot-count', None, remember=False)
        if settle(life):
            life.lab.run('inspect', life.current)  # The next regular checkup can be five minutes away.
    elif needs_endpoints:
        life.edit('endpoints', re.findall(r'https?://[\d.:]+', text), remember=False)
    else:
        for command in commands if re.search(', then `| and test it with `', text) else commands[:1]:
            life.lab.run(*shlex.split(command))
    return True


def settle(life):
    """Waits until the cluster is what its spec says; returns whether it is."""
    end, said, since, known = time.time() + SETTLE_LIMIT, None, 0, set()
    while not life.complaints:
        life.take_back_edits()
        if not (found := difference(life)):
            return True
        if found != said:
            said, since = found, time.time()
            life.log(f'  waiting: {found[:420]}')
            if (kind := re.sub(r'(?<!-)\d+', '', found)) not in known:  # A slow machine is no fault.
                end = max(end, since + 100)
            known.add(kind)
        if 'Progressing True' not in found and time.time() - since > 20 and follow_remedy(life, found):
            said, end = None, time.time() + SETTLE_LIMIT
        if time.time() > min(end, life.began + 1100):
            life.complain('stuck', found)
        time.sleep(2)
    return False


def check_writes(life):
    expected = life.clients.expected()
    for member in within(30, life.voters):
        with Etcd(member['url'], member['certificates'], life.user('app'), 20) as etcd:
            if lost := missing(expected, etcd.keys('w/')[1]):
                life.complain('lost', f'{member["name"]} lacks {len(lost)} writes: {lost[0]} to {lost[-1]}')
        life.judged['writes'] += len(expected)


def confirm_key(life):
    """The owner has a copy of the key, and says so as the report asks; returns whether it has asked."""
    asked = [finding for finding in dig(life.lab.report(life.current), 'findings', [])
             if finding['code'] == 'BackupKeyNotCopied']
    for finding in asked:
        life.lab.run(*shlex.split(COMMAND.search(finding['remedy'])[2]))
    return bool(asked)


def check_key_finding(life):
    """The report asks for a copy of a key without which the backups outside the controller are lost."""
    is_used = any(dig(backup, 'spec.clusterRef.name') == life.current and dig(backup, 'status.keyID')
                  and dig(backup, 'status.phase') == 'Succeeded' for backup in life.lab.all('eb'))
    if is_used and 'defaults' not in life.plan.features and not life.field('spec.backup.copiedKey'):
        life.judged['keys'] += 1
        if not within(40, lambda: confirm_key(life), 2):
            life.complain('green', 'no finding asks for a copy of the key')


def check_report(life):
    def problems():
        confirm_key(life)  # Each new key needs that.
        report = life.lab.report(life.current) or {'state': 'Unknown'}
        findings = [finding for finding in report.get('findings', []) if finding['severity'] != 'Info']
        for finding in findings:
            if finding['code'] == 'Unprotected':  # Only a record of an earlier release can lack a decision.
                life.complain('unprotected', finding['message'])
        wrong = [f'{finding["code"]}: {finding["message"]}; {finding.get("remedy", "")}' for finding in findings
                 if finding['code'] not in TOLERATED | life.tolerated or finding['severity'] == 'Critical']
        return wrong or [report['state']] * (report['state'] in ('Critical', 'Unknown'))
    if not within(40, lambda: not problems(), 2):
        has_acted = any([follow_remedy(life, problem) for problem in problems()])
        if not within(REPORT_LIMIT - 40 * (not has_acted), lambda: not problems(), 2):
            life.complain('red', ' | '.join(problems()))


def check_leftovers(life):
    if life.migration:
        life.migration.end_contest()
    life.migration = None
    for kind in ('em', 'eg', 'ec'):
        for name in [item['metadata']['name'] for item in life.lab.all(kind) if not dig(item, 'spec.reverses')]:
            if not life.lab.run('delete', kind, name, '--ignore-not-found', *['--unprotect'] * (kind != 'em')):
                return life.complain('left', f'{kind}/{name} cannot be deleted')
    if life.imported:
        check_writes(life)
        life.imported.stop()

    def left():
        return [*processes('/members/').values(), *(port for port in listening_ports() if 20000 <= port < 30000)]
    if not within(45, lambda: not left()):
        life.complain('left', f'{left()}')
