"""A small client of etcd: protobuf, and one gRPC call at a time."""
import socket
import ssl
import struct

PASSWORD = 'only-for-this-test'


def varint(n):
    out = b''
    while n > 127:
        out, n = out + bytes([n & 127 | 128]), n >> 7
    return out + bytes([n])


def encode(*fields):
    return b''.join(varint(k << 3) + varint(v) if isinstance(v, int) else varint(k << 3 | 2) + varint(len(v)) + v
                    for k, v in fields)


def decode(data):
    """Returns {field number: [values]}."""
    fields, at = {}, 0

    def number():
        nonlocal at
        n = shift = 0
        while True:
            byte, at = data[at], at + 1
            n, shift = n | (byte & 127) << shift, shift + 7
            if byte < 128:
                return n
    while at < len(data):
        tag, value = number(), number()
        if tag & 7:
            value, at = data[at:at + value], at + value
        fields.setdefault(tag >> 3, []).append(value)
    return fields


def first(fields, key, default=0):
    return fields.get(key, [default])[0]


def revision_of(answer):
    return first(decode(first(answer, 1, b'')), 3)


class Refused(OSError):
    """etcd answered a call with an error."""


def tls_context(certificates):
    context = ssl.create_default_context(cafile=f'{certificates}/ca.crt')
    context.load_cert_chain(f'{certificates}/tls.crt', f'{certificates}/tls.key')
    return context


def frame(kind, flags, stream, body):
    return struct.pack('>I', len(body))[1:] + struct.pack('>BBI', kind, flags, stream) + body


def header_text(text):
    return (bytes([len(text)]) if len(text) < 127 else b'\x7f' + varint(len(text) - 127)) + text


def call_headers(method, authority, token=None):
    headers = {b':method': b'POST', b':scheme': b'http', b':path': b'/etcdserverpb.' + method.encode(),
               b':authority': authority.encode(), b'content-type': b'application/grpc', b'te': b'trailers',
               b'token': token}
    return b''.join(b'\0' + header_text(name) + header_text(value) for name, value in headers.items() if value)


def below(prefix):
    return (1, prefix.encode()), (2, prefix.encode() + b'\xff')


def pair(data):
    """Reads a KeyValue as key, (value, revision of its last change)."""
    fields = decode(data)
    return first(fields, 1).decode('latin-1'), (first(fields, 5, b'').decode('latin-1'), first(fields, 3))


class Etcd:
    def __init__(self, url, certificates=None, user=None, timeout=8, source=None):
        scheme, self.authority = url.split('://')
        host, port = self.authority.split(':')
        self.stream, self.token = -1, None
        self.socket = socket.create_connection((host, int(port)), timeout, source and (source, 0))
        try:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if scheme == 'https':
                context = tls_context(certificates)
                context.set_alpn_protocols(['h2'])
                self.socket = context.wrap_socket(self.socket, server_hostname=host)
            windows = frame(4, 0, 0, struct.pack('>HI', 4, 1 << 30)) + frame(8, 0, 0, struct.pack('>I', 1 << 30))
            self.socket.sendall(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + windows)
            if user:
                self.token = first(self.call('Auth/Authenticate', (1, user.encode()), (2, PASSWORD.encode())), 2)
        except Refused:
            pass  # Users may not be on yet; otherwise the next call fails.
        except OSError:
            self.socket.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def read(self, count):
        data = b''
        while len(data) < count:
            part = self.socket.recv(count - len(data))
            if not part:
                raise ConnectionError('closed')
            data += part
        return data

    def next_frame(self):
        """Also confirms settings and pings."""
        head = self.read(9)
        kind, flags, stream = struct.unpack('>BBI', head[3:])
        body = self.read(int.from_bytes(head[:3], 'big'))
        if kind in (4, 6) and not flags & 1:
            self.socket.sendall(frame(kind, 1, 0, body if kind == 6 else b''))
        return kind, flags, stream, body

    def answers(self, method, *fields, stays_open=False):
        """Sends one request, which must fit into one frame, and yields the answers."""
        self.stream += 2
        block = call_headers(method, self.authority, self.token)
        request, data = encode(*fields), b''
        message = struct.pack('>BI', 0, len(request)) + request
        self.socket.sendall(frame(1, 4, self.stream, block) + frame(0, not stays_open, self.stream, message))
        while True:
            kind, flags, stream, body = self.next_frame()
            if stream == self.stream and kind == 3:
                raise Refused('reset')
            elif stream == self.stream and kind in (0, 1):
                data += body if kind == 0 else b''
                while len(data) >= (end := 5 + int.from_bytes(data[1:5], 'big')):
                    yield decode(data[5:end])
                    data = data[end:]
                if flags & 1:
                    return

    def call(self, method, *fields):
        for answer in list(self.answers(method, *fields)):
            return answer
        raise Refused(method)

    def put(self, key, value, lease=0):
        return revision_of(self.call('KV/Put', (1, key.encode()), (2, value.encode()), (3, lease)))

    def keys(self, prefix):
        """Returns the revision and {key: (value, revision of its last change)}, read linearizably."""
        answer = self.call('KV/Range', *below(prefix))
        return revision_of(answer), dict(map(pair, answer.get(2, [])))

    def revision(self):
        return self.keys('none')[0]

    def grant(self, seconds):
        return first(self.call('Lease/LeaseGrant', (1, seconds)), 2)

    def members(self):
        return [{'id': first(member, 1), 'name': first(member, 2, b'').decode(), 'learner': bool(first(member, 5)),
                 'peer': first(member, 3, b'').decode()}
                for member in map(decode, self.call('Cluster/MemberList').get(2, []))]

    def leader(self):
        return first(self.call('Maintenance/Status'), 4)

    def version(self):
        return first(self.call('Maintenance/Status'), 2).decode()
