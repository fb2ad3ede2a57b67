"""Processes, ports and mounts. A life has namespaces of its own, so all that it sees here is its own."""
import contextlib
import glob
import os
import re
import subprocess
import time
from pathlib import Path


def within(seconds, test, pause=1.0):
    """The first true result of a test, or its last one."""
    end = time.time() + seconds
    while not (result := test()) and time.time() < end:
        time.sleep(pause)
    return result


def send(pid, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def shell(*words, check=True, text=''):
    return subprocess.run(words, capture_output=True, text=True, check=check, input=text)


def mount_memory(path):
    os.makedirs(path, exist_ok=True)
    shell('mount', '-t', 'tmpfs', '-o', 'size=6g', 'tmpfs', path)


def wake_rarely() -> None:
    """Go's runtime sleeps for microseconds, and these wake-ups are a fifth of what an almost idle member costs.

    All processes of the life inherit both settings.
    """
    Path('/proc/self/timerslack_ns').write_text('4000000')
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))


def favour_session(pid: int, nice: int) -> None:
    """While a command waits for a processor, its life waits too, and the members of that life keep costing time."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        Path(f'/proc/{pid}/autogroup').write_text(str(nice))


def etcd_versions():
    names = [path.split('/')[-2] for path in glob.glob(os.environ['ETCD_DIR'] + '/3.*/etcd')]
    return sorted(names, key=lambda name: [int(number) for number in re.findall(r'\d+', name)])


def processes(part):
    """{pid: arguments} of the processes with this text in an argument."""
    found = {}
    for path in glob.glob('/proc/[0-9]*/cmdline'):
        with contextlib.suppress(OSError), open(path) as file:
            if part in (line := file.read()):
                found[int(path.split('/')[2])] = line.split('\0')
    return found


def listening_ports():
    with open('/proc/net/tcp') as table:
        return {int(row[1].split(':')[1], 16) for row in map(str.split, table) if row[3] == '0A'}


def block(ports, verdict='drop'):
    rules = ''.join(f'tcp dport {port} {verdict}; ' for port in ports)
    shell('nft', '-f', '-', text='table inet monkey { chain in { type filter hook input priority 0; %s}; }' % rules)


def unblock():
    shell('nft', 'delete', 'table', 'inet', 'monkey')


class Service:
    """A program that is meant to run, except between kill() and start()."""

    def __init__(self, words, log, environment=None, own_session=True):
        self.words, self.log, self.environment, self.own_session = words, log, environment or {}, own_session
        self.start()

    def start(self):
        # Linux shares the processors among sessions, and each member has its own.
        with open(self.log, 'a') as log:
            self.process = subprocess.Popen(self.words, env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, start_new_session=self.own_session)

    def kill(self):
        process, self.process = self.process, None
        if process:
            process.kill()
            process.wait()

    def has_ended(self):
        process = self.process
        return process is not None and process.poll() is not None and process is self.process
