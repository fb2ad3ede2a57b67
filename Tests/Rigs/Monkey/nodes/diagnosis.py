"""The oracles for a known cause on a machine: `check` names it, `recover` does no harm, and the remedy ends it."""
import dataclasses
import json
import random
import re
import shlex
from collections.abc import Callable

from etcd import Etcd
from life import Life
from nodes.loss import kept_data
from nodes.owner import run_on
from records import dig
from system import within

NAMING_LIMIT, CLEARING_LIMIT = 90, 120
# The commands of a remedy that change something; the others only show facts.
COMMAND = re.compile(r'`((?:lodestone recover|systemctl|kill) [^`]*)`')


@dataclasses.dataclass
class Cause:
    code: str
    is_obstacle: bool = False  # A new member on the machine would meet it too.
    has_good_data: bool = True
    by_hand: Callable[[], object] = lambda: None  # The part of the remedy that is no command.


def diagnose(life: Life, name: str) -> dict:
    """The part of `lodestone check` about the node; empty if there is none."""
    cluster = life.imported
    code, said = life.lab.command('check', '--only', 'health', '--timeout', '9s', '-o', 'json', *cluster.login,
                                  quiet=True, before=cluster.machine(name).login())
    start = re.search(r'^\{', said, re.M)
    node = dig(json.JSONDecoder().raw_decode(said, start.start())[0], 'node', {}) if start else {}
    findings = [f'{finding["code"]}: {finding["message"]}' for finding in node.get('findings', [])]
    life.log(f'  {name}$ lodestone check -> {code} {findings if node else said[-400:]}')
    return node


def remedy_of(life: Life, name: str, cause: Cause) -> str:
    """Empty if `check` does not name the cause."""
    findings = diagnose(life, name).get('findings', [])
    return next((finding['remedy'] for finding in findings if finding['code'] == cause.code), '')


def identity(life: Life, name: str) -> tuple:
    """What changes when the member of a machine is replaced."""
    listed = life.imported.insist(lambda etcd: etcd.revision() and etcd.members()) or []
    return sorted(member['id'] for member in listed), kept_data(life, name)


def state(life: Life, name: str) -> tuple:
    """What a refusal must leave as it is."""
    settings = life.imported.machine(name).run('grep -r "" /etc/default/etcd /etc/systemd/system/etcd.*')
    return identity(life, name), settings.stdout


def try_recover(life: Life, name: str, cause: Cause, options: list[str]) -> str:
    """The command cures the cause or changes nothing. Returns the remedy that is still needed."""
    before = state(life, name)
    code, said = run_on(life, name, ['recover', 'a', '--here', *options])
    remedy = remedy_of(life, name, cause)
    if (code or remedy) and (after := state(life, name)) != before:
        life.complain('touched', f'`recover` does not cure {cause.code}, but changes {before} to {after}')
    elif code == 0 and remedy and cause.code not in said:
        life.complain('unnamed', f'`recover` ends with 0, and does not name {cause.code}: {said[-400:]}')
    elif code == 0 and not cause.is_obstacle and not within(30, lambda: life.imported.ask(name, Etcd.revision)):
        life.complain('stuck', f'`recover` ends with 0 after {cause.code}, but {name} does not serve')
    return remedy


def follow(life: Life, name: str, cause: Cause, remedy: str) -> None:
    life.log(f'  remedy: {remedy}')
    cause.by_hand()
    for command in COMMAND.findall(remedy):
        if command.startswith('lodestone'):
            code, said = run_on(life, name, shlex.split(command)[1:])
        else:
            done = life.imported.machine(name).run(command)
            code, said = done.returncode, done.stderr
        if code:
            return life.complain('stuck', f'`{command}` of the remedy for {cause.code} fails: {said[-400:]}')


def treat(life: Life, chance: random.Random, name: str, cause: Cause) -> None:
    """An impatient owner runs `recover` first, sometimes with --replace."""
    is_impatient, insists = chance.random() < 0.75, chance.random() < 0.4
    before = identity(life, name)
    if not (remedy := within(NAMING_LIMIT, lambda: remedy_of(life, name, cause), 3)):
        cause.by_hand()
        return life.complain('unnamed', f'`check` on {name} does not name {cause.code} within {NAMING_LIMIT} s')
    if is_impatient:
        remedy = try_recover(life, name, cause, ['--replace'] if insists and cause.is_obstacle else [])
    if remedy:
        follow(life, name, cause, remedy)
    if not within(CLEARING_LIMIT, lambda: life.complaints or diagnose(life, name).get('verdict') == 'Healthy', 3):
        life.complain('stuck', f'{name} is not healthy after the remedy for {cause.code}')
    if cause.has_good_data and identity(life, name) != before:
        life.complain('touched', f'{name} had whole data, but was replaced for {cause.code}')
    life.judged['causes'] += 1
