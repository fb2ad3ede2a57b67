"""What a kubelet does at the API server, as far as kubeadm needs it.

It gets its certificate, and registers its Node and the mirrors of its static Pods. It sends no heartbeats.
"""
import base64
import hashlib
import json
import os
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

import yaml

KUBECONFIG = Path('/etc/kubernetes/kubelet.conf')
BOOTSTRAP = Path('/etc/kubernetes/bootstrap-kubelet.conf')
CERTIFICATE = Path('/var/lib/kubelet/pki/kubelet-client-current.pem')
NAME = socket.gethostname()
PODS = '/api/v1/namespaces/kube-system/pods'


class Client:
    def __init__(self, kubeconfig):
        document = yaml.safe_load(kubeconfig.read_text())
        self.cluster, self.user = document['clusters'][0]['cluster'], document['users'][0]['user']
        self.server = self.cluster['server']
        self.context = ssl.create_default_context(cadata=read(self.cluster, 'certificate-authority'))
        if 'token' not in self.user:
            with tempfile.NamedTemporaryFile('w') as file:
                print(self.credentials(), file=file, flush=True)
                self.context.load_cert_chain(file.name)

    def credentials(self):
        return read(self.user, 'client-certificate') + read(self.user, 'client-key')

    def call(self, method, path, body=None, allowed=None):
        """Returns the answer, or None if it has the allowed code of an error."""
        headers = {'Content-Type': 'application/merge-patch+json' if method == 'PATCH' else 'application/json'}
        if 'token' in self.user:
            headers['Authorization'] = f"Bearer {self.user['token']}"
        request = urllib.request.Request(self.server + path, body and json.dumps(body).encode(), headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=10, context=self.context) as answer:
                return json.load(answer) if path.startswith('/api') else answer.read()
        except urllib.error.HTTPError as error:
            if error.code != allowed:
                raise OSError(f'{method} {path}: {error.read().decode()}') from error


def read(section, field):
    return Path(section[field]).read_text() if field in section else base64.b64decode(section[f'{field}-data']).decode()


def connect(kubeconfig):
    """kubeadm gives a kubelet the API server of its machine. Where that has no image, the endpoint stands in."""
    client = Client(kubeconfig)
    if not list(Path('/run/images').glob('kube-apiserver:*')):
        client.server = Client(Path('/etc/kubernetes/admin.conf')).server
    return client


def store(credentials):
    file = CERTIFICATE.with_name(time.strftime('kubelet-client-%Y-%m-%d-%H-%M-%S.pem'))
    file.parent.mkdir(exist_ok=True)
    file.touch(0o600)
    file.write_text(credentials)
    CERTIFICATE.unlink(missing_ok=True)
    CERTIFICATE.symlink_to(file)


def adopt_credentials():
    """`kubeadm init` puts the first certificate into the kubeconfig, and later expects it in the kubelet's folder."""
    if KUBECONFIG.exists() and not CERTIFICATE.exists():
        store(Client(KUBECONFIG).credentials())


def bootstrap():
    """Exchanges the token of `kubeadm join` for a certificate, which kube-controller-manager approves and signs."""
    client, requests = connect(BOOTSTRAP), '/apis/certificates.k8s.io/v1/certificatesigningrequests'
    key, mark, rest = subprocess.run(
        ['openssl', 'req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-',
         '-subj', f'/O=system:nodes/CN=system:node:{NAME}'],
        check=True, capture_output=True, text=True).stdout.partition('-----BEGIN CERTIFICATE REQUEST')
    request = client.call('POST', requests, {'metadata': {'generateName': 'csr-'}, 'spec': {
        'request': base64.b64encode((mark + rest).encode()).decode(), 'usages': ['digital signature', 'client auth'],
        'signerName': 'kubernetes.io/kube-apiserver-client-kubelet'}})
    while 'certificate' not in request['status']:
        time.sleep(0.2)
        request = client.call('GET', f"{requests}/{request['metadata']['name']}")
    store(base64.b64decode(request['status']['certificate']).decode() + key)
    user = {'client-certificate': str(CERTIFICATE), 'client-key': str(CERTIFICATE)}
    draft = KUBECONFIG.with_name('.kubelet.conf')
    draft.write_text(yaml.safe_dump({
        'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'default-context',
        'clusters': [{'name': 'default-cluster', 'cluster': client.cluster}],
        'users': [{'name': 'default-auth', 'user': user}],
        'contexts': [{'name': 'default-context', 'context': {'cluster': 'default-cluster', 'user': 'default-auth'}}]}))
    os.replace(draft, KUBECONFIG)


def register(client):
    """Returns the Node. One that exists keeps its labels and taints."""
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.connect(('10.0.0.1', 1))
        addresses = [{'type': 'InternalIP', 'address': probe.getsockname()[0]}, {'type': 'Hostname', 'address': NAME}]
    client.call('POST', '/api/v1/nodes', {'metadata': {'name': NAME, 'labels': {'kubernetes.io/hostname': NAME}}}, 409)
    return client.call('PATCH', f'/api/v1/nodes/{NAME}/status', {'status': {'addresses': addresses}})


def mirror(client, node, pod):
    name = f"{pod['metadata']['name']}-{NAME}"
    digest = hashlib.sha256(repr((pod, node['metadata']['uid'])).encode()).hexdigest()
    old = client.call('GET', f'{PODS}?fieldSelector=spec.nodeName={NAME},metadata.name={name}')['items']
    if old and old[0]['metadata']['annotations']['kubernetes.io/config.mirror'] == digest:
        return
    if old:
        client.call('DELETE', f'{PODS}/{name}?gracePeriodSeconds=0', allowed=404)
    owner = {'apiVersion': 'v1', 'kind': 'Node', 'name': NAME, 'uid': node['metadata']['uid'], 'controller': True}
    annotations = {**pod['metadata'].get('annotations', {}), 'kubernetes.io/config.mirror': digest}
    client.call('POST', PODS, {
        'metadata': {**pod['metadata'], 'name': name, 'annotations': annotations, 'ownerReferences': [owner]},
        'spec': {**pod['spec'], 'nodeName': NAME, 'tolerations': [{'operator': 'Exists', 'effect': 'NoExecute'}]}})
