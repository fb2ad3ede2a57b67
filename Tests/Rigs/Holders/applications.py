"""The applications of a round trip. Each stores numbers in etcd through its own API, and lists them again."""
import json
import secrets
import ssl
import urllib.request

from pair import Pair
from patroni_node import ask
from stages import eventually
from system import Service, shell
from trial import log


class Kubernetes:
    """One kube-apiserver; a number is a ConfigMap."""

    PATH = '/api/v1/namespaces/default/configmaps'

    def __init__(self, lab, access):
        self.lab, self.token = lab, secrets.token_hex()
        self.certificate, self.key, self.tokens = (f'{lab.root}/api.{name}' for name in ('crt', 'key', 'csv'))
        shell('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj',
              '/CN=api', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', self.key, '-out', self.certificate)
        with open(self.tokens, 'w') as file:
            file.write(f'{self.token},admin,1,system:masters\n')
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate)))
        self.start(access)

    def start(self, access):
        urls, tls = access
        flags = {'etcd-servers': ','.join(urls), 'etcd-cafile': f'{tls}/ca.crt', 'etcd-certfile': f'{tls}/tls.crt',
                 'etcd-keyfile': f'{tls}/tls.key', 'bind-address': '127.0.0.1', 'advertise-address': '10.0.0.1',
                 'endpoint-reconciler-type': 'none', 'service-cluster-ip-range': '10.96.0.0/24',
                 'tls-cert-file': self.certificate, 'tls-private-key-file': self.key, 'token-auth-file': self.tokens,
                 'service-account-issuer': 'rig', 'service-account-key-file': self.certificate,
                 'service-account-signing-key-file': self.key, 'enable-priority-and-fairness': 'false'}
        words = ['.build-companions/kubernetes/kube-apiserver', *(f'--{name}={value}' for name, value in flags.items())]
        self.server = Service(words, f'{self.lab.out}/kube-apiserver.log', {'GOGC': '400', 'GOMAXPROCS': '1'})
        eventually('kube-apiserver is ready', lambda: self.request('/readyz'), 300)

    def request(self, path, body=None):
        headers = {'Authorization': f'Bearer {self.token}', 'Content-Type': 'application/json'}
        request = urllib.request.Request(f'https://127.0.0.1:6443{path}', body and json.dumps(body).encode(), headers)
        with self.opener.open(request, timeout=40) as answer:
            return answer.read()

    def move(self, access):
        self.server.kill()
        self.start(access)

    def write(self, number):
        self.request(self.PATH, {'metadata': {'name': f'trip-{number}'}, 'data': {'number': str(number)}})

    def numbers(self):
        return {int(item['data']['number']) for item in json.loads(self.request(self.PATH))['items']}

    def check(self, has_gateway):
        assert not self.server.has_ended(), 'kube-apiserver has ended'
        eventually('kube-apiserver is ready', lambda: self.request('/readyz'), 30)


class Patroni:
    """A primary and a replica; a number is an entry of their dynamic configuration."""

    def __init__(self, _, access):
        self.pair = Pair(access, login={})
        self.configuration = f'{self.pair.nodes[0].api}/config'

    def move(self, access):
        for number in (0, 1):
            self.pair.move(number, access)

    def write(self, number):
        ask(self.configuration, {'trip': {str(number): True}}, 'PATCH')

    def numbers(self):
        return {int(number) for number in ask(self.configuration)['trip']}

    def check(self, has_gateway):
        """Without a gateway, the primary may step down while its cluster is frozen."""
        seen = list(self.pair.seen)
        allowed = {(5001,)} if has_gateway else {(5001,), (5002,), ()}
        assert set(seen) <= allowed, f'the primaries were {set(seen)}'
        eventually('a node is the primary', lambda: any(node.is_primary() for node in self.pair.nodes), 60)
        log(f'never two primaries in {len(seen)} looks, and none in {seen.count(())}')
