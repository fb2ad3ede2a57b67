"""The storages of a life, and the steps that harm them."""
import glob
import hashlib
import os
import shutil
import time
from pathlib import Path

from etcd import PASSWORD
from lab import SetUpFailed
from system import Service, mount_memory, shell, within

ENDPOINT = 'http://127.0.0.1:9000'


class Directory:
    def __init__(self, lab):
        self.disk = f'{lab.root}/backups'
        self.spec = {'type': 'Directory', 'path': self.disk}
        mount_memory(self.disk)

    def objects(self, cluster):
        return list(filter(os.path.isfile, glob.glob(f'{self.disk}/default/{cluster}/**', recursive=True)))

    def fail(self):
        within(3, lambda: shell('mount', '-o', 'remount,ro', self.disk, check=False).returncode == 0, 0.1)

    def come_back(self):
        shell('mount', '-o', 'remount,rw', self.disk)


class Bucket:
    def __init__(self, lab, locks):
        self.disk = f'{lab.root}/minio'
        self.spec = {'type': 'S3', 's3': {'endpoint': ENDPOINT, 'bucket': 'etcd',
                                          'credentialsSecretRef': {'name': 's3'}}}
        if locks:
            self.spec['s3']['lock'] = {'mode': 'Compliance', 'duration': '1h'}
        mount_memory(self.disk)
        self.server = Service(
            [os.environ['MINIO'], 'server', '--address', '127.0.0.1:9000', self.disk], f'{lab.out}/minio.log',
            {'MINIO_ROOT_USER': 'monkey', 'MINIO_ROOT_PASSWORD': PASSWORD, 'MINIO_UPDATE': 'off',
             'MINIO_BROWSER': 'off', **lab.environment})
        create = ['curl', '-f', '--noproxy', '*', '-X', 'PUT', '--aws-sigv4', 'aws:amz:us-east-1:s3', '--user',
                  f'monkey:{PASSWORD}', '-H', f'x-amz-content-sha256: {hashlib.sha256().hexdigest()}',
                  '-H', f'x-amz-bucket-object-lock-enabled: {str(locks).lower()}', f'{ENDPOINT}/etcd']
        if not within(60, lambda: shell(*create, check=False).returncode == 0):
            raise SetUpFailed('MinIO creates no bucket')
        lab.create_secret('s3', accessKeyID='monkey', secretAccessKey=PASSWORD)
        lab.environment.update(AWS_ACCESS_KEY_ID='monkey', AWS_SECRET_ACCESS_KEY=PASSWORD)

    def objects(self, cluster):
        """MinIO keeps all versions of an object in one directory, which no lock protects from its disk."""
        return list(map(os.path.dirname, glob.glob(f'{self.disk}/etcd/default/{cluster}/**/xl.meta', recursive=True)))

    def fail(self):
        self.server.kill()

    def come_back(self):
        self.server.start()


def stored_bytes(path):
    """The bytes of an object, in MinIO together with its metadata."""
    return b''.join(file.read_bytes() for file in [Path(path), *Path(path).rglob('*')] if file.is_file())


def location(spec, cluster):
    """The arguments with which a command reads one storage, without a controller."""
    if spec['type'] == 'Directory':
        return [f'{spec["path"]}/default/{cluster}']
    s3 = spec['s3']
    return [os.path.join(f's3://{s3["bucket"]}', s3.get('prefix', ''), 'default', cluster), '--s3-endpoint', ENDPOINT]


def step_storage_fails(life, chance):
    if 'storage' in life.troubles:
        return
    storage, seconds = chance.choice(life.storages), chance.randrange(10, 50)
    if chance.random() < 0.5:
        life.log(f'  {storage.disk} fails')
        storage.fail()
        life.trouble('storage', seconds, storage.come_back)
    else:
        life.log(f'  {storage.disk} is full')
        shell('mount', '-o', f'remount,size={shutil.disk_usage(storage.disk).used + 4096}', storage.disk, check=False)
        life.trouble('storage', seconds, lambda: shell('mount', '-o', 'remount,size=6g', storage.disk))


def step_storage_loses(life, chance):
    """An object disappears; half of them return later."""
    storage, returns = chance.choice(life.storages), chance.random() < 0.5
    objects = sorted(storage.objects(life.current))
    if 'storage' in life.troubles or not objects:
        return
    path, away = objects[int(chance.random() * len(objects))], f'{storage.disk}/.lost-{life.step}'

    def move(source, target):
        if os.path.exists(source) and not os.path.exists(target):
            os.makedirs(os.path.dirname(target), exist_ok=True)
            os.rename(source, target)
            life.log(f'  {source} moves to {target}')
            life.objects_lost_at = time.time()
    move(path, away)
    life.tolerated.add('RestoreGap')
    if returns:
        life.trouble('storage', chance.randrange(5, 40), lambda: move(away, path))
