"""Sends the same generated requests of the JSON API to two empty clusters, and prints where the answers differ.

    json_calls.py SEED COUNT MEMBER GATEWAY

MEMBER and GATEWAY are the ports of a member and of a gateway in front of another cluster. The first half of the
requests needs no user. For the second half authentication is enabled, and each request has one of several tokens.
Status, body and framing are compared. The last line counts the requests by their status.
"""
import base64
import collections
import json
import random
import socket
import sys

chance = random.Random(int(sys.argv[1]))
KEYS: list = [b"a", b"a/1", b"a/2", b"a0", b"b", b"b/1", b"\xff\xfe", b"\0", b""]
# Every watch includes this key; its event shows that a watch has delivered all earlier ones.
LAST: bytes = b"a/last"


def encoded(value: bytes) -> str:
    return base64.b64encode(value).decode()


def key() -> str:
    return encoded(chance.choice(KEYS))


def value() -> str:
    return encoded(chance.choice([b"", b"1", b"2", b"\n\0", b"m" * 3000, b"l" * 90_000]))


def number(*choices: int):
    return lambda: chance.choice([int, str])(chance.choice(choices))


def flag() -> bool:
    return chance.random() < 0.3


def choice(*names: str):
    return lambda: chance.choice(names + tuple(range(len(names))))


def message(required: dict, **optional):
    """Clients leave fields out, or write all of them with empty values, in either spelling."""
    def make() -> dict:
        share = chance.choice([0.1, 0.3, 1])
        fields = {name: kind() for name, kind in required.items()}
        for name, kind in optional.items():
            if chance.random() < share:
                made = kind()
                fields[name] = chance.choice([made, made, type(made)() if kind in (key, value) else made, None])
        if chance.random() < 0.1:
            fields["unknown"] = [1, {"a": "}"}]
        if chance.random() < 0.2:
            return {name.split("_")[0] + "".join(part.title() for part in name.split("_")[1:]): made
                    for name, made in fields.items()}
        return fields
    return make


def some(kind):
    return lambda: [kind() for _ in range(chance.randrange(3))]


lease = number(0, 1, 2, 3)
revision = number(0, 0, 0, 2, 5, -1, 9999)
reading = message(
    {"key": key}, range_end=key, limit=number(0, 1, 2), revision=revision, keys_only=flag, count_only=flag,
    sort_order=choice("NONE", "ASCEND", "DESCEND"), sort_target=choice("KEY", "VERSION", "CREATE", "MOD", "VALUE"),
    serializable=flag, min_mod_revision=number(0, 3), max_create_revision=number(0, 50))
writing = message({"key": key}, value=value, lease=lease, prev_kv=flag, ignore_value=flag, ignore_lease=flag)
deleting = message({"key": key}, range_end=key, prev_kv=flag)


def comparison() -> dict:
    target, field, kind = chance.choice([
        ("VERSION", "version", number(0, 1)), ("CREATE", "create_revision", number(0, 3)),
        ("MOD", "mod_revision", number(0, 9)), ("VALUE", "value", value), ("LEASE", "lease", lease)])
    required = {"key": key, "target": lambda: target, field: kind}
    return message(required, range_end=key, result=choice("EQUAL", "GREATER", "LESS", "NOT_EQUAL"))()


def operation() -> dict:
    name, kind = chance.choice(
        [("request_range", reading), ("request_put", writing), ("request_delete_range", deleting)] * 3
        + [("request_txn", transaction)])
    return {name: kind()}


transaction = message({"success": some(operation)}, compare=some(comparison), failure=some(operation))
CALLS: list = [("kv/range", reading), ("kv/put", writing), ("kv/txn", transaction)] * 5 + [
    ("kv/deleterange", deleting), ("kv/compaction", message({"revision": number(2, 3, 9999)}, physical=flag)),
    ("lease/grant", message({"ID": number(1, 2, 3), "TTL": number(9000, 1 << 40)})),
    ("lease/revoke", message({}, ID=lease)), ("kv/lease/timetolive", message({"ID": lease}, keys=flag)),
    ("lease/leases", dict), ("lease/keepalive", message({}, ID=lease)), ("lease/keepalive", message({}, ID=lease)),
    ("maintenance/alarm", dict), ("auth/role/get", message({"role": lambda: chance.choice(["a", "b", ""])})),
    ("auth/user/list", dict), ("election/leader", message({"name": lambda: encoded(b"a/none")})),
]
# Each is invalid for all methods and versions.
DAMAGED: list = ['{"key":', "[1]", "nonsense", '{"key":"a","ID":"x","revision":[],"success":1,"role":1,"name":1,}']
# The statuses that depend on the grpc-gateway in a build of etcd; the gateway gives those of the newer ones.
NEWER: dict = {"405 Method Not Allowed": "501 Not Implemented", "412 Precondition Failed": "400 Bad Request"}


class Side:
    """A client with one connection, which it keeps as long as the server does."""

    def __init__(self, port: str) -> None:
        self.port, self.tokens, self.socket = int(port), {"": "", "invalid": "unknown.1"}, None

    def send(self, method: str, path: str, body: str, user: str = "", is_chunked: bool = False) -> None:
        if not self.socket:
            self.socket = socket.create_connection(("127.0.0.1", self.port), 180)
            self.input = self.socket.makefile("rb")
        head = f"{method} {path} HTTP/1.1\r\nHost: etcd\r\n"
        head += f"Authorization: {self.tokens[user]}\r\n" if user else ""
        if is_chunked and body:
            head, body = head + "Transfer-Encoding: chunked\r\n", f"{len(body):x}\r\n{body}\r\n0\r\n\r\n"
        else:
            head += f"Content-Length: {len(body)}\r\n"
        self.socket.sendall(f"{head}\r\n{body}".encode())
        self.status = self.input.readline().decode().strip().split(" ", 1)[1]
        self.status = NEWER.get(self.status, self.status)
        lines = iter(lambda: self.input.readline().decode().strip().lower(), "")
        self.headers = dict(line.split(": ", 1) for line in lines)

    def chunks(self):
        """The chunks of the body; etcd can send the line feed after a large answer in a chunk of its own."""
        if "content-length" in self.headers:
            yield self.input.read(int(self.headers["content-length"]))
            return
        while size := int(self.input.readline(), 16):
            if (chunk := self.input.read(size + 2)).strip():
                yield chunk[:-2]
        while self.input.readline().strip():
            pass

    def close(self) -> None:
        self.input.close()
        self.socket.close()
        self.socket = None

    def call(self, method: str, path: str, body: str, user: str = "", is_chunked: bool = False) -> dict:
        self.send(method, path, body, user, is_chunked)
        chunks = list(self.chunks())
        # Versions of etcd differ in the type of an empty body.
        answer = {"status": self.status, "type": chunks and self.headers.get("content-type", "").split(";")[0]}
        if method != "POST" or path.endswith("unknown"):
            # Older builds answer these with plain text.
            answer = {"status": self.status}
        elif path.endswith("keepalive"):
            answer |= {"chunked": "content-length" not in self.headers, "body": [parsed(chunk) for chunk in chunks]}
        else:
            answer["body"] = parsed(b"".join(chunks))
        if self.headers.get("connection") == "close":
            self.close()
        return answer

    def watch(self, body: str, user: str, last: int) -> dict:
        """The answers up to the last event or a cancellation; etcd may put any number of events into one."""
        self.send("POST", "/v3/watch", body, user)
        answer = {"status": self.status, "chunked": "content-length" not in self.headers, "events": [], "others": []}
        for line in map(parsed, self.chunks()):
            result = line.get("result", {}) if isinstance(line, dict) else {}
            answer["events"] += result.get("events", [])
            answer["others"] += [] if "events" in result else [line]
            if not result or result.get("canceled") or f"'mod_revision': '{last}'" in str(result):
                break
        self.close()
        return answer


def parsed(text: bytes) -> object:
    def common(fields: dict) -> dict:
        """Leaves out what differs between two clusters or two instants."""
        for name in ("cluster_id", "member_id", "raft_term", "token"):
            fields.pop(name, None)
        if "grantedTTL" in fields:
            fields["TTL"] = int(fields["TTL"]) > 0
            fields["keys"] = sorted(fields.get("keys", []))
        if "leases" in fields:
            fields["leases"].sort(key=str)
        return fields
    try:
        return json.loads(text, object_hook=common)
    except ValueError:
        return text.decode(errors="replace")


def covers(relayed: object, direct: object, is_error: bool, has_own_words: bool) -> bool:
    """An error of the gateway has the fields of all versions of etcd, and its own words for a damaged request."""
    if is_error and isinstance(direct, dict) and isinstance(relayed, dict):
        ignored = ("message", "error") if has_own_words else ()
        return all(name in relayed and (name in ignored and isinstance(field, str)
                                        or covers(relayed[name], field, True, has_own_words))
                   for name, field in direct.items() if field != [])
    if isinstance(direct, list) and isinstance(relayed, list) and len(direct) == len(relayed):
        return all(covers(one, other, is_error or isinstance(other, dict) and "error" in other, has_own_words)
                   for one, other in zip(relayed, direct))
    return relayed == direct


sides: list = [Side(port) for port in sys.argv[3:5]]
statuses: collections.Counter = collections.Counter()


def compare(what: str, ask, has_own_words: bool = False) -> dict:
    direct, relayed = map(ask, sides)
    statuses[direct["status"][:3]] += 1
    is_error = not direct["status"].startswith("200")
    for part in direct:
        if not covers(relayed.get(part), direct[part], is_error, has_own_words):
            print(f"{what[:300]}: the {part} is {str(relayed.get(part))[:300]}, not {str(direct[part])[:300]}")
            break
    return direct


def post(path: str, fields: dict, user: str = "") -> dict:
    return compare(f"{path} {fields}", lambda side: side.call("POST", "/v3/" + path, json.dumps(fields), user))


def request(users: list) -> None:
    (path, kind), user, is_chunked = chance.choice(CALLS), chance.choice(users), flag()
    body = "\n".join(json.dumps(kind()) for _ in range(chance.randint(1, 3) if "keepalive" in path else 1))
    method, path, oddity = "POST", chance.choice(["/v3/", "/v3/", "/v3beta/"]) + path, chance.randrange(30)
    # Builds of etcd answer a damaged stream with 200 or 500, and an empty grant with a random ID.
    if oddity == 0 and "keepalive" not in path:
        body = chance.choice(DAMAGED)
    elif oddity == 1 and "grant" not in path:
        body = ""
    elif oddity == 2:
        method, body = chance.choice(["GET", "PUT"]), ""
    elif oddity == 3:
        path += "/unknown"
    compare(f"{method} {path} as '{user}' {body}", lambda side: side.call(method, path, body, user, is_chunked),
            has_own_words=oddity == 0)


def watch(users: list) -> None:
    """Reads the history up to a new event, beginning at a compacted or a recent revision."""
    now = int(post("kv/put", {"key": encoded(LAST)}, users[0])["body"]["header"]["revision"])
    keys = chance.choice([{"key": encoded(LAST)}, {"key": encoded(LAST), "range_end": ""},
                          {"key": encoded(b"a/"), "range_end": encoded(b"a0")}, {"key": "AA==", "range_end": "AA=="}])
    start = chance.choice([1, now, max(now - 9, 1)])
    fields = message({"start_revision": lambda: start}, prev_kv=flag, watch_id=number(0, 7),
                     filters=lambda: chance.choice([[], ["NODELETE"], [1]]))() | keys
    body, user = json.dumps({"create_request": fields}), chance.choice(users)
    compare(f"watch as '{user}' {body}", lambda side: side.watch(body, user, now))


def series(users: list) -> None:
    for index in range(int(sys.argv[2]) // 2):
        (watch if index % 25 == 24 else request)(users)


series([""])
for name in ("root", "a"):
    post("auth/user/add", {"name": name, "password": "secret"})
    post("auth/role/add", {"name": name})
    post("auth/user/grant", {"user": name, "role": name})
for keys in ({"key": encoded(b"a/"), "range_end": encoded(b"a0")}, {"key": encoded(b"b"), "range_end": ""}):
    post("auth/role/grant", {"name": "a", "perm": keys | {"permType": "READWRITE"}})
post("auth/enable", {})
for side in sides:
    for name in ("root", "a"):
        side.send("POST", "/v3/auth/authenticate", json.dumps({"name": name, "password": "secret"}))
        side.tokens[name] = json.loads(b"".join(side.chunks()))["token"]
series(["root", "root", "a", "a", "a", "", "invalid"])
print("done", json.dumps(statuses))
