"""The oracles for the backups after two clusters have become one."""
from etcd import Etcd
from life import Life
from nodes.marks import PREFIX, read_marks
from restores import export
from system import within

FOLLOWING_LIMIT = 90


def check_abandoned(life: Life, keys: set[str]) -> None:
    """The newest state is not that of the abandoned line, which alone has these keys, even if no client writes."""
    if keys and not within(FOLLOWING_LIMIT, lambda: keys.isdisjoint(export(life, 'ec/a', '--latest') or {}), 5):
        life.complain('restore', f'{FOLLOWING_LIMIT} s after the choice, --latest still gives the abandoned line')


def check_log(life: Life, name: str) -> None:
    """The change log may have followed either line. Its newest state must be that of the line that counts."""
    live, revision = read_marks(life, name), life.imported.insist(Etcd.revision)

    def newest() -> dict | None:
        stored = export(life, 'ec/a', '--latest') or {}
        return stored if any(changed >= revision for _, changed in stored.values()) else None
    if not (stored := within(120, newest, 5)):
        life.complain('restore', f'the log does not reach revision {revision}: {life.field("status.backup.log")}')
    elif wrong := {item for item in stored.items() if item[0].startswith(PREFIX)} ^ live.items():
        life.complain('restore', f'the newest stored state and the cluster differ in {sorted(wrong)[:6]}')
