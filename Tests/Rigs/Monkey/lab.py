"""The controllers and agents of a life, and the ways in which a user reaches them."""
import contextlib
import http.client
import json
import os
import shlex
import shutil
import subprocess
import threading

from connections import Connections
from etcd import Etcd
from records import dig
from system import Service, etcd_versions, mount_memory, processes, shell, within

GROUP = 'lodestone.dev/v1alpha1'
KINDS = {'ec': 'etcdclusters', 'em': 'etcdmigrations', 'eg': 'etcdgateways', 'eb': 'etcdbackups'}
NETWORK = '10.77.0'
STORE = 'http://127.0.0.1:2379'


class SetUpFailed(Exception):
    pass


class Lab:
    def __init__(self, out, log, in_memory=True):
        self.out, self.log = out, log
        self.root = f'{out}/memory'
        self.data = f'{self.root}/controller0'
        self.controllers, self.agents = [], {}
        self.schemes = {}  # What `lodestone endpoints` has last given for each address.
        self.connections = Connections(f'{self.data}/api/ca.crt')
        self.environment = {'PATH': os.environ['PATH'], 'HOME': self.root, 'NO_COLOR': '1',
                            'LODESTONE_KUBECONFIG': f'{self.data}/kubeconfig'}
        shell('ip', 'link', 'set', 'lo', 'up')
        os.makedirs(self.root, exist_ok=True)
        if in_memory:
            mount_memory(self.root)

    def start(self, place):
        if place in ('local', 'imported'):
            return self.add_controller()
        for number in range(1, 6):
            shell('ip', 'address', 'add', f'{NETWORK}.{number}/32', 'dev', 'lo')
        options = ['--server-name', f'{NETWORK}.1', '--member-address', f'{NETWORK}.1']
        if place == 'controllers':
            self.start_store()
            options += ['--store', 'etcd', '--store-endpoints', STORE]
            self.add_controller(*options, '--name', 'first')
            shutil.copytree(f'{self.data}/keys', f'{self.root}/controller1/keys')
            os.mkdir(f'{self.root}/controller1/api', 0o700)
            for name in ('authority.pem', 'admin.token'):
                shutil.copy(f'{self.data}/api/{name}', f'{self.root}/controller1/api')
            self.add_controller(*options, '--name', 'second')
            self.require('kubeconfig', '--token-file', f'{self.data}/api/admin.token', '-o', f'{self.root}/both',
                         '--server', 'https://127.0.0.1:7420,https://127.0.0.1:7421')
            self.environment['LODESTONE_KUBECONFIG'] = f'{self.root}/both'
        else:
            self.add_controller(*options)
        for number in range(2, 6):
            self.add_agent(number)

    def start_store(self):
        """A controller that starts before its store ends with an error, and no systemd restarts it here."""
        def serves():
            with contextlib.suppress(OSError), Etcd(STORE) as etcd:
                return etcd.revision()
        Service([f'{os.environ["ETCD_DIR"]}/{etcd_versions()[-1]}/etcd', f'--data-dir={self.root}/records'],
                f'{self.out}/records.log')
        if not within(90, serves, 0.3):
            raise SetUpFailed('the store does not start')

    def service(self, name, ports, *words):
        return Service([os.environ['LODESTONE'], *words, '--data-dir', f'{self.root}/{name}', '--etcd-dir',
                        os.environ['ETCD_DIR'], '--member-ports', f'{ports}-{ports + 999}'],
                       f'{self.out}/{name}.log', self.environment)

    def add_controller(self, *options):
        number = len(self.controllers)
        self.controllers.append(self.service(
            f'controller{number}', 20000 + 1000 * number, 'controller', '--listen', f'0.0.0.0:{7420 + number}',
            '--upgrade-watch', '5s', '--backup-dir', f'{self.root}/backups', *options))
        if not within(90, lambda: self.get('ec'), 0.3):
            raise SetUpFailed('the controller does not start')

    def add_agent(self, number):
        name = f'machine{number}'
        said = self.require('host', 'invite', name, '--server', f'https://{NETWORK}.1:7420')
        _, secret, _, _, *join = shlex.split(next(line for line in said.split('\n') if '| lodestone' in line))
        self.require(*join, '--address', f'{NETWORK}.{number}', '--port', 7430 + number,
                     '--data-dir', f'{self.root}/{name}', text=secret)
        self.agents[name] = self.service(name, 20000 + 1000 * number, 'host')
        self.require('wait', f'eh/{name}')

    def command(self, *words, text='', limit=150, quiet=False, before=()):
        """Runs lodestone; returns its exit code and all that it said."""
        words = [str(word) for word in words]
        try:
            done = subprocess.run([*before, os.environ['LODESTONE'], *words], input=text, env=self.environment,
                                  text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=limit)
            code, said = done.returncode, done.stdout.strip()
        except subprocess.TimeoutExpired:
            code, said = 124, f'no end within {limit} s'
        if not quiet:
            self.log(f'  $ {" ".join(words)} -> {code} {said[-330:]!r}')
        return code, said

    def run(self, *words, **options):
        return self.command(*words, **options)[0] == 0

    def require(self, *words, **options):
        code, said = self.command(*words, **options)
        if code:
            raise SetUpFailed(said)
        return said

    def insist(self, *words):
        """Repeats a command, as a person does after an error."""
        return within(150, lambda: self.run(*words), 4)

    def apply(self, kind, name, spec, *options):
        self.log(f'  {kind} {name}: {json.dumps(spec)}')
        manifest = {'apiVersion': GROUP, 'kind': kind, 'metadata': {'name': name}, 'spec': spec}
        return self.run('apply', '-f', '-', *options, text=json.dumps(manifest))

    def create_secret(self, name, **entries):
        self.require('create', 'secret', name, *(f'--from-literal={key}={value}' for key, value in entries.items()))

    def request(self, method, path, body=None):
        """The status and the JSON from the first controller that answers."""
        for port in range(7420, 7420 + len(self.controllers)):
            with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
                with open(f'{self.data}/api/admin.token') as token, self.connections.to(port) as connection:
                    headers = {'Authorization': 'Bearer ' + token.read().strip(), 'Content-Type': 'application/json'}
                    connection.request(method, path, body and json.dumps(body), headers)
                    answer = connection.getresponse()
                    return answer.status, json.load(answer)
        return 503, {}

    def read(self, path):
        status, answer = self.request('GET', path)
        return answer if status == 200 else None

    @staticmethod
    def path(kind, name):
        return f'/apis/{GROUP}/namespaces/default/{KINDS[kind]}/{name}'.rstrip('/')

    def get(self, kind, name=''):
        return self.read(self.path(kind, name))

    def all(self, kind):
        return dig(within(40, lambda: self.get(kind)), 'items', [])

    def change(self, kind, name, edit):
        """Replaces a spec by edit(record); returns the former spec, or None if the change was refused."""
        def attempt():
            status, record = self.request('GET', self.path(kind, name))
            answer = record
            if status == 200:
                status, answer = self.request('PUT', self.path(kind, name), {**record, 'spec': edit(record)})
            return status not in (409, 503) and (status, answer.get('message', ''), record.get('spec'))
        status, message, former = within(40, attempt, 0.3) or (503, '', None)
        self.log(f'    {kind}/{name} -> {status} {message[-330:]}')
        return former if status == 200 else None

    def report(self, name):
        return next((found for found in dig(self.read('/report'), 'clusters', []) if found['name'] == name), None)

    def access(self, name, *options):
        """The endpoints and the folder of certificates that `lodestone endpoints` gives a client, or None."""
        code, said = self.command('endpoints', name, *options, limit=20, quiet=True)
        urls = next((line.split(',') for line in said.split('\n') if line.startswith('http')), None)
        folder = f'{self.root}/tls-{name}-{threading.get_ident()}'
        if code or not urls:
            return None
        if 'https' in said and not self.run('endpoints', name, *options, '--certificates', folder, quiet=True):
            return None
        self.schemes.update(url.split('://')[::-1] for url in urls)
        return urls, folder

    def url(self, member):
        """In a change of TLS, a member still advertises the old way, and Lodestone waits for all who use that."""
        advertised, address = member['advertise-client-urls'].split(',')[0].split('://')
        scheme = self.schemes.get(address, advertised)
        return f'{scheme if f"{scheme}://" in member["listen-client-urls"] else advertised}://{address}'

    def members(self, name):
        """The running members of a cluster, by their flags, with 'pid' and 'url'."""
        found = [dict((word[2:].partition('=')[::2] for word in words if word.startswith('--')), pid=pid)
                 for pid, words in processes('--advertise-client-urls=').items()]
        return sorted((dict(member, url=self.url(member)) for member in found
                       if f'/default/{name}/' in member['data-dir']), key=lambda member: member['name'])
