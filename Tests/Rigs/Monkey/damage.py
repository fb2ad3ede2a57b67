"""Changes the database of a member behind etcd's back."""
import re
import signal
import time
from collections.abc import Callable

from clients import Write
from etcd import encode
from system import send


def rewrite(member: dict, pattern: bytes, new: Callable[[bytes], bytes]) -> None:
    """The member is suspended meanwhile and then killed, so its supervisor cannot start it too early."""
    send(member['pid'], signal.SIGSTOP)
    time.sleep(0.2)
    with open(f'{member["data-dir"]}/member/snap/db', 'r+b') as file:
        for found in re.finditer(pattern, file.read(), re.S):
            file.seek(found.start(1))
            file.write(new(found[1]))
    send(member['pid'], signal.SIGKILL)


def skip_entries(member: dict, count: int) -> None:
    """The applied index gets ahead of the data, as after a crash of etcd 3.5.0 to 3.5.2."""
    rewrite(member, b'consistent_index(.{8})', lambda old: (int.from_bytes(old, 'big') + count).to_bytes(8, 'big'))


def change_value(member: dict, write: Write) -> None:
    """One byte of a value changes; revisions and the number of keys stay."""
    record = encode((3, write.revision), (4, 1), (5, write.value.encode()))
    rewrite(member, b'(%s)' % re.escape(record), lambda old: old[:-1] + b'x')
