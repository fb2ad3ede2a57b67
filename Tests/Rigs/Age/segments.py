"""Writes compressed, encrypted segments as in docs/developers/stored-formats.md, far faster than a recorder."""
import base64
import ctypes
import ctypes.util
import hashlib
import hmac
import os
import re
import struct
from pathlib import Path

from bucket import stamp
from etcd import decode, encode, first
from lab import LOG_INTERVAL

RETAIN_UNTIL = 'x-amz-object-lock-retain-until-date'
EVP_CTRL_GCM_GET_TAG = 0x10
OPENSSL = ctypes.CDLL(ctypes.util.find_library('crypto'))
OPENSSL.EVP_CIPHER_CTX_new.restype = OPENSSL.EVP_aes_256_gcm.restype = ctypes.c_void_p
CONTEXT, AES_GCM = ctypes.c_void_p(OPENSSL.EVP_CIPHER_CTX_new()), ctypes.c_void_p(OPENSSL.EVP_aes_256_gcm())


def zstd_frame(data):
    """One raw block (RFC 8878)."""
    header = bytes.fromhex('28b52ffda0') + struct.pack('<I', len(data))
    return header + (len(data) << 3 | 1).to_bytes(3, 'little') + data


def hkdf(secret, salt, info):
    """64 bytes with SHA-256 (RFC 5869)."""
    key = hmac.digest(salt, secret, 'sha256')
    start = hmac.digest(key, info + b'\1', 'sha256')
    return start + hmac.digest(key, start + info + b'\2', 'sha256')


def encrypted(key, nonce, data, associated):
    text, tag = ctypes.create_string_buffer(len(data)), ctypes.create_string_buffer(16)
    size = ctypes.byref(ctypes.c_int())
    OPENSSL.EVP_EncryptInit_ex(CONTEXT, AES_GCM, None, key, nonce)
    OPENSSL.EVP_EncryptUpdate(CONTEXT, None, size, associated, len(associated))
    OPENSSL.EVP_EncryptUpdate(CONTEXT, text, size, data, len(data))
    OPENSSL.EVP_EncryptFinal_ex(CONTEXT, tag, size)
    OPENSSL.EVP_CIPHER_CTX_ctrl(CONTEXT, EVP_CTRL_GCM_GET_TAG, len(tag), tag)
    return text.raw + tag.raw


def sealed(data, identity, key_name, secret):
    salt = os.urandom(32)
    derived = hkdf(secret, salt, b'lodestone sealed stream 1')
    header = b'LODESEA2' + struct.pack('>I', 4096) + salt + derived[32:]
    header += b''.join(struct.pack('>H', len(text)) + text.encode() for text in (key_name, identity))
    return header + encrypted(derived[:32], bytes(11) + b'\1', data, header)


def record(lab, count):
    """Ends the controller, and continues its log with real writes, one in each segment."""
    lab.live_until('the log is complete', lambda: lab.segments()[-1][1] == lab.cluster.ledger[-1].revision)
    lab.controller.kill()
    last, created = lab.objects('segment')[-1], lab.cluster.ledger[-1].revision + 1
    folder, incarnation, headers = os.path.dirname(last), last.split('/')[2].encode(), lab.bucket.find(last).headers
    cluster_id = first(decode(first(lab.cluster.etcd.call('Maintenance/Status'), 1)), 1)
    key_name, secret = re.search(r'(key-\d+): "?([\w+/=]{44})', Path('keys.yaml').read_text()).groups()
    key = f'/app/counter-{created}'
    for version in range(1, count + 1):
        entry = lab.cluster.write({key: str(version)})
        lab.clock.skip_to(entry.sent + LOG_INTERVAL)
        revision = entry.revision
        write = encode((1, key.encode()), (2, created), (3, revision), (4, version), (5, str(version).encode()))
        plain = b'lodestone-log 1\n' + encode((1, encode((1, cluster_id), (2, incarnation), (3, revision - 1))),
                                              (2, encode((1, revision), (2, int(entry.seen * 1000)), (3, write))),
                                              (4, encode((1, revision), (2, 1), (3, int(lab.now() * 1000)))))
        name = f'{folder}/{revision - 1:019}-{revision:019}.log.zst.sealed'
        frame = zstd_frame(plain + hashlib.sha256(plain).digest())
        if lab.bucket.has_locks:
            headers = {**headers, RETAIN_UNTIL: stamp(lab.now() + lab.lock_seconds)}
        lab.bucket.store(name, sealed(frame, name, key_name, base64.b64decode(secret)), headers)
