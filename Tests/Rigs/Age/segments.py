"""Writes compressed and encrypted segments as docs/backup-format.md describes them, far faster than a recorder."""
import base64
import hashlib
import os
import re
import struct
from pathlib import Path

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from etcd import decode, encode, first
from lab import LOG_INTERVAL

KEY = '/app/counter'


def zstd_frame(data):
    """One raw block (RFC 8878)."""
    header = bytes.fromhex('28b52ffda0') + struct.pack('<I', len(data))
    return header + (len(data) << 3 | 1).to_bytes(3, 'little') + data


def sealed(data, identity, key_name, secret):
    salt = os.urandom(32)
    derived = HKDF(hashes.SHA256(), 64, salt, b'lodestone sealed stream 1').derive(secret)
    header = b'LODESEA1' + struct.pack('>I', 4096) + salt + derived[32:]
    header += b''.join(struct.pack('>H', len(text)) + text.encode() for text in (key_name, identity))
    return header + AESGCM(derived[:32]).encrypt(bytes(11) + b'\1', data, header)


def record(lab, count):
    """Ends the controller, and continues its log with real writes, one in each segment. It works once in a story."""
    lab.live_until('the log is complete', lambda: lab.segments()[-1][1] == lab.cluster.ledger[-1].revision)
    lab.controller.kill()
    last, created = lab.objects('segment')[-1], lab.cluster.ledger[-1].revision + 1
    folder, incarnation, headers = os.path.dirname(last), last.split('/')[2].encode(), lab.bucket.find(last).headers
    cluster_id = first(decode(first(lab.cluster.etcd.call('Maintenance/Status'), 1)), 1)
    key_name, secret = re.search(r'(key-\d+): "?([\w+/=]{44})', Path('keys.yaml').read_text()).groups()
    for version in range(1, count + 1):
        entry = lab.cluster.write({KEY: str(version)})
        lab.clock.skip_to(entry.sent + LOG_INTERVAL)
        revision = entry.revision
        write = encode((1, KEY.encode()), (2, created), (3, revision), (4, version), (5, str(version).encode()))
        plain = b'lodestone-log 1\n' + encode((1, encode((1, cluster_id), (2, incarnation), (3, revision - 1))),
                                              (2, encode((1, revision), (2, int(entry.seen * 1000)), (3, write))),
                                              (4, encode((1, revision), (2, 1), (3, int(lab.now() * 1000)))))
        name = f'{folder}/{revision - 1:019}-{revision:019}.log.zst.sealed'
        frame = zstd_frame(plain + hashlib.sha256(plain).digest())
        lab.bucket.store(name, sealed(frame, name, key_name, base64.b64decode(secret)), headers)
