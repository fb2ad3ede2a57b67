"""The machine of an imported member: its own systemd, /etc, /run and /var, and etcd as a service."""
import itertools
import os
import shlex
import shutil
import signal
import subprocess
import uuid
from pathlib import Path

from system import Service, send, shell, within

MACHINE = Path(__file__).resolve().parents[2] / 'Nodes/machine'
# The address of a client that is on both sides of a broken network.
NEIGHBOUR = '127.0.0.2'
VARIABLES = '/etc/default/etcd'
# All machines share one network, which knows the sockets of each by their group.
GROUPS = itertools.count(60000)
PREPARATION = '''cd {disk}
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work none /etc
[ ! -d /etc/init.d ] || mount -t tmpfs none /etc/init.d
mount --bind systemd /etc/systemd
mount --bind {logs} /var/log
for path in run var/lib usr/local/bin; do mount --bind $path /$path; done'''


class Machine:
    def __init__(self, disk: str, logs: str, command: list[str], variables: dict[str, str]) -> None:
        self.group = next(GROUPS)
        self.disk, self.logs, self.command, self.variables = Path(disk), logs, command, variables
        self.service = self.pid = None
        os.makedirs(logs, exist_ok=True)
        self.install()
        self.start()

    def install(self) -> None:
        """Only the files of the first day are left, as after a run of the owner's playbook."""
        self.marks = []  # The marked writes that the data of its member has.
        shutil.rmtree(self.disk, ignore_errors=True)
        for path in 'systemd/system/multi-user.target.wants', 'etc/default', 'work', 'var/lib', 'usr/local/bin':
            (self.disk / path).mkdir(parents=True)
        (self.disk / 'etc/machine-id').write_text(f'{uuid.uuid4().hex}\n')
        (self.disk / 'etc/group').write_text(f'{Path("/etc/group").read_text()}machine:x:{self.group}:\n')
        (self.disk / 'etc/default/etcd').write_text(''.join(f'{k}={v}\n' for k, v in self.variables.items()))
        (self.disk / 'systemd/system/etcd.service').write_text(
            f'[Unit]\nStartLimitIntervalSec=0\n[Service]\nEnvironmentFile={VARIABLES}\n'
            f'ExecStart={" ".join(self.command)}\nGroup=machine\nRestart=always\nRestartSec=2\n')
        (self.disk / 'systemd/system/multi-user.target.wants/etcd.service').symlink_to('../etcd.service')

    def start(self) -> None:
        shutil.rmtree(self.disk / 'run', ignore_errors=True)
        (self.disk / 'run').mkdir()
        preparation = PREPARATION.format(disk=shlex.quote(str(self.disk)), logs=shlex.quote(self.logs))
        self.service = Service([MACHINE, 'boot', preparation], f'{self.logs}/boot.log', {'PATH': os.environ['PATH']})
        if not within(60, self.has_booted, 0.2):
            raise RuntimeError(f'a machine does not start; see {self.logs}')

    def has_booted(self) -> bool:
        if not (self.disk / 'run/systemd/private').exists():
            return False
        self.pid = int(shell('pgrep', '-P', str(self.service.process.pid)).stdout)
        return self.run('systemctl is-active multi-user.target').returncode == 0

    def kill(self) -> None:
        if self.pid:
            send(self.pid, signal.SIGKILL)
            self.service.process.wait()
        self.pid = None

    def login(self) -> list[str]:
        """The words before a command that runs on this machine."""
        return ['nsenter', '--target', str(self.pid), '--mount', '--pid', '--cgroup', '--setgid', str(self.group),
                'env', 'PATH=/usr/local/bin:/usr/bin:/bin']

    def run(self, line: str) -> subprocess.CompletedProcess:
        return shell(*self.login(), 'bash', '-c', line, check=False)

    def service_does(self, verb: str) -> None:
        self.run(f'systemctl {verb} etcd').check_returncode()

    def set_variable(self, name: str, value: str) -> None:
        """The next start of etcd reads it."""
        self.run(f"sed -i '/^{name}=/d' {VARIABLES} && echo {name}={value} >>{VARIABLES}").check_returncode()

    def cut_off(self, ports: str) -> None:
        """Until unblock(), the machine reaches only its own ports, and only NEIGHBOUR reaches these."""
        shell('nft', '-f', '-', text=f'''table inet monkey {{ chain out {{ type filter hook output priority 0
            meta skgid {self.group} tcp dport != {{ {ports} }} tcp sport != {{ {ports} }} drop
            meta skgid != {self.group} ip saddr != {NEIGHBOUR} tcp dport {{ {ports} }} drop; }}; }}''')
