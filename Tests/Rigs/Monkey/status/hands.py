"""The steps in which a person changes etcd behind Lodestone's back."""
import contextlib
import random
from collections.abc import Callable
from typing import Any

from etcd import Etcd, decode, encode, first
from life import Life
from operations import step_switch_users
from records import condition
from settling import difference
from system import within

GET, RAISE, DISARM = 0, 1, 2
NOSPACE = 1


def by_hand(life: Life, name: str, work: Callable[[Etcd], Any], seconds: float = 30) -> bool:
    """Does something as root at a member that serves; returns whether etcd has accepted it."""
    def attempt() -> bool:
        urls, certificates = life.access(name, '--members') or ([], None)
        for url in urls:
            with contextlib.suppress(OSError), Etcd(url, certificates, life.user('root')) as etcd:
                etcd.revision()
                work(etcd)
                return True
        return False
    return within(seconds, attempt, 2)


def write_keys(etcd: Etcd, prefix: str, count: int) -> None:
    for start in range(0, count, 100):
        keys = [f'{prefix}{number}'.encode() for number in range(start, min(start + 100, count))]
        etcd.call('KV/Txn', *((2, encode((2, encode((1, key), (2, b'by hand'))))) for key in keys))


def alarms(etcd: Etcd) -> list[dict]:
    return [decode(alarm) for alarm in etcd.call('Maintenance/Alarm', (1, GET)).get(2, [])]


def disarm(etcd: Etcd) -> None:
    for alarm in alarms(etcd):
        etcd.call('Maintenance/Alarm', (1, DISARM), (2, first(alarm, 1)), (3, first(alarm, 2)))


def is_calm(life: Life) -> bool:
    """Waits for the faults to end, and for a cluster without a migration to settle."""
    if life.migration:
        return False
    for timer in life.timers:
        timer.join()
    return within(60, lambda: not difference(life), 2)


def step_write_keys(life: Life, chance: random.Random) -> None:
    count = chance.choice([777, 1500, 3000])
    by_hand(life, life.current, lambda etcd: write_keys(etcd, f'hand/{life.step}/', count), 0)


def step_raise_alarm(life: Life, _: random.Random) -> None:
    """The alarm stays until the record shows it, or Lodestone disarms it, but not so long that it is an outage."""
    def is_noticed() -> bool:
        with contextlib.suppress(OSError), life.connect() as etcd:
            return bool(life.field('status.alarms')) or not alarms(etcd)
        return False
    if not is_calm(life):
        return
    life.troubles.add('alarm')
    by_hand(life, life.current,
            lambda etcd: etcd.call('Maintenance/Alarm', (1, RAISE), (2, etcd.leader()), (3, NOSPACE)))
    within(38, is_noticed)
    if not by_hand(life, life.current, disarm, 90):
        raise RuntimeError('the alarm cannot be disarmed')
    life.trouble('alarm', 1)


def change_users(life: Life, chance: random.Random, work: Callable[[Etcd], Any]) -> None:
    """The clients keep their rights, so that only the status can show the change."""
    def is_applied() -> bool:
        return condition(life.lab.get('ec', life.current), 'UsersReady').get('status') == 'True'
    if not life.migration and not life.field('spec.auth.enabled'):
        step_switch_users(life, chance)
    if is_calm(life) and within(30, is_applied) and by_hand(life, life.current, work, 0):
        life.judged['changes by hand'] += 1
        # A checkup brings the next reading forward, for which etcd 3.4 would wait five minutes.
        if chance.random() < 0.75 or life.field('status.version').startswith('3.4.'):
            life.lab.run('inspect', life.current, '--wait=false')
        life.status.await_verdict()


def step_disable_users(life: Life, chance: random.Random) -> None:
    change_users(life, chance, lambda etcd: etcd.call('Auth/AuthDisable'))


def step_grant_role(life: Life, chance: random.Random) -> None:
    change_users(life, chance, lambda etcd: etcd.call('Auth/UserGrantRole', (1, b'app'), (2, b'root')))
