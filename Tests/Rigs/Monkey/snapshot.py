"""Reads the keys of a snapshot, which is a file of bbolt."""
import struct

from etcd import pair


def read_snapshot(path):
    """Returns {key: (value, revision of its last change)}."""
    with open(path, 'rb') as file:
        data = file.read()
    size, = struct.unpack_from('<I', data, 24)

    def entries(source, page):
        flags, count = struct.unpack_from('<HH', source, page + 8)
        for at in range(page + 16, page + 16 + 16 * count, 16):
            if flags & 1:
                yield from entries(data, struct.unpack_from('<Q', source, at + 8)[0] * size)
            else:
                offset, key_size, value_size = struct.unpack_from('<III', source, at + 4)
                value = at + offset + key_size
                yield source[at + offset:value], source[value:value + value_size]

    meta = max((0, size), key=lambda page: struct.unpack_from('<Q', data, page + 64))
    bucket = dict(entries(data, struct.unpack_from('<Q', data, meta + 32)[0] * size))[b'key']
    root, = struct.unpack_from('<Q', bucket)
    keys = {}
    for revision, record in entries(data, root * size) if root else entries(bucket, 16):
        if record:  # A raised revision has an empty record.
            key, keys[key] = pair(record)
            if revision[17:] == b't':
                del keys[key]
    return keys
