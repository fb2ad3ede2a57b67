"""Makes a fixed series of calls at an empty etcd and prints each answer, so that two ways to etcd can be compared.

    calls.py ADDRESS [DIRECTORY]

DIRECTORY has the file ca, and NAME.crt and NAME.key for root, alice and nameless. The series creates the
users root and alice, and enables authentication. The lines leave out what differs between two clusters.
"""
import queue
import sys

import grpc
from client import message, parse

PREFIX: dict = {1: b"a/", 2: b"a0"}
LOCK: str = "/v3lockpb.Lock/"
ELECTION: str = "/v3electionpb.Election/"


def shown(answer: bytes) -> object:
    """An answer, with only the revision of its headers."""
    fields = parse(answer)
    if 1 in fields:
        fields[1] = parse(fields[1][0]).get(3)
    return {number: [v if isinstance(v, int) or len(v) < 200 else len(v) for v in values or []]
            for number, values in fields.items()}


class Caller:
    def __init__(self, certificate: str, token: str = "") -> None:
        self.name, self.metadata = certificate, [("token", token)] if token else []
        options = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1)]
        if len(sys.argv) > 2:
            names = ("ca", f"{certificate}.key", f"{certificate}.crt")
            files = [open(f"{sys.argv[2]}/{name}", "rb").read() for name in names]
            self.channel = grpc.secure_channel(sys.argv[1], grpc.ssl_channel_credentials(*files), options)
        else:
            self.channel = grpc.insecure_channel(sys.argv[1], options)

    def call(self, method: str, request: dict | bytes, show=shown) -> bytes:
        send = self.channel.unary_unary(method if method[0] == "/" else f"/etcdserverpb.{method}")
        try:
            body = request if isinstance(request, bytes) else message(request)
            answer = send(body, timeout=120, metadata=self.metadata, wait_for_ready=True)
            print(self.name, method, show(answer))
            return answer
        except grpc.RpcError as error:
            print(self.name, method, error.code().name, error.details())
            return b""

    def login(self, user: bytes, password: bytes = b"secret") -> "Caller":
        answer = self.call("Auth/Authenticate", {1: user, 2: password}, show=lambda _: "token")
        self.name += f"+{user.decode()}"
        self.metadata = [("token", parse(answer)[2][0].decode())] if answer else []
        return self


class Stream:
    def __init__(self, caller: Caller, method: str) -> None:
        self.name, self.requests = f"{caller.name} {method}", queue.Queue()
        send = caller.channel.stream_stream(method if method[0] == "/" else f"/etcdserverpb.{method}")
        self.answers = send(iter(self.requests.get, None), timeout=120, metadata=caller.metadata)

    def ask(self, request: dict | None, answers: int = 1) -> None:
        """Sends a request; None ends the requests."""
        self.requests.put(None if request is None else message(request))
        self.read(answers)

    def read(self, count: int) -> None:
        """Prints answers, sorted by their second field, because etcd serves several watches in any order."""
        try:
            for fields in sorted((shown(next(self.answers)) for _ in range(count)), key=lambda f: f.get(2, [])):
                print(self.name, fields)
        except grpc.RpcError as error:
            print(self.name, error.code().name, error.details())

    def read_fragments(self) -> None:
        """Prints the events of all fragments, because etcd does not split events that precede the confirmation."""
        fields, events = {7: [1]}, []
        while 7 in fields:
            fields = shown(next(self.answers))
            events += fields[11]
        print(self.name, fields[2], events)

    def close(self) -> None:
        self.answers.cancel()
        self.requests.put(None)


def transaction(answer: bytes) -> object:
    return shown(answer)[1], parse(answer).get(2), len(parse(answer).get(3, []))


def watches(caller: Caller) -> None:
    watch = Stream(caller, "Watch/Watch")
    watch.ask({1: message(PREFIX | {7: 1, 6: 1})})
    watch.ask({1: message(PREFIX | {5: b"\1"})})
    watch.ask({1: message(PREFIX | {7: 1})})
    watch.ask({1: message({1: b"b", 2: b"a"})})
    watch.ask({1: message({1: b"quiet"})})
    caller.call("KV/Put", {1: b"a/1", 2: b"new"})
    watch.read(2)
    caller.call("KV/DeleteRange", {1: b"a/1"})
    watch.read(1)
    watch.ask({3: b""})
    watch.ask({2: message({1: 99})}, answers=0)
    for number in (0, 1):
        watch.ask({2: message({1: number})})
    for number in range(4):
        caller.call("KV/Put", {1: b"large/%d" % number, 2: b"x" * 800_000})
    watch.ask({1: message({1: b"large/", 2: b"large0", 3: 2})}, answers=2)
    watch.ask({1: message({1: b"large/", 2: b"large0", 3: 2, 7: 40, 8: 1})})
    watch.read_fragments()
    caller.call("KV/Compact", {1: 4})
    caller.call("KV/Range", PREFIX | {4: 2})
    watch.ask({1: message(PREFIX | {3: 2, 7: 50})}, answers=2)
    watch.ask({2: message({1: 50})})
    watch.ask(None, answers=0)
    caller.call("KV/Put", {1: b"quiet"})
    watch.read(1)
    watch.close()


def leases(caller: Caller) -> None:
    caller.call("Lease/LeaseGrant", {1: 600, 2: 7})
    caller.call("Lease/LeaseGrant", {1: 600, 2: 7})
    renewals = Stream(caller, "Lease/LeaseKeepAlive")
    renewals.ask({1: 7})
    renewals.ask({1: 8})
    renewals.requests.put(None)
    print(renewals.name, list(renewals.answers), renewals.answers.code().name)
    key = parse(caller.call(LOCK + "Lock", {1: b"lock", 2: 7}))[2][0]
    caller.call(LOCK + "Unlock", {1: key})
    leader = parse(caller.call(ELECTION + "Campaign", {1: b"vote", 2: 7, 3: b"first"}))[2][0]
    observer = Stream(caller, ELECTION + "Observe")
    observer.ask({1: b"vote"}, answers=0)
    observer.ask(None)
    caller.call(ELECTION + "Proclaim", {1: leader, 2: b"second"})
    observer.read(1)
    observer.close()
    caller.call("Lease/LeaseRevoke", {1: 7})


def rights(caller: Caller) -> None:
    for key in (b"a/2", b"b"):
        caller.call("KV/Put", {1: key})
        caller.call("KV/Range", {1: key})
        caller.call("KV/Txn", {2: message({3: message({1: key})})}, show=transaction)
        watch = Stream(caller, "Watch/Watch")
        watch.ask({1: message({1: key})})
        watch.close()
    caller.call("Auth/UserList", {})
    caller.call("Maintenance/Status", {}, show=lambda answer: parse(answer)[2])
    caller.call("Cluster/MemberList", {}, show=lambda answer: len(parse(answer)[2]))
    renewals = Stream(caller, "Lease/LeaseKeepAlive")
    renewals.ask({1: 8})
    renewals.close()


def main() -> None:
    root = Caller("root")
    root.call("KV/Put", {1: b"a/1", 2: b"old"})
    root.call("KV/Put", {})
    root.call("KV/Put", {1: b"a/1", 2: b"x" * 1_600_000})
    root.call("KV/Range", PREFIX | {4: 99})
    root.call("KV/Range", b"\x0a\x05a")
    root.call("KV/Unknown", {})
    Caller("root", token="unknown.1").call("KV/Range", PREFIX)
    watches(root)
    leases(root)
    for user in (b"root", b"alice"):
        root.call("Auth/UserAdd", {1: user, 2: b"secret"})
        root.call("Auth/RoleAdd", {1: user})
        root.call("Auth/UserGrantRole", {1: user, 2: user})
    root.call("Auth/RoleGrantPermission", {1: b"alice", 2: message({1: 2, 2: b"a/", 3: b"a0"})})
    root.call("Auth/AuthEnable", {})
    for certificate in ("root", "alice", "nameless"):
        rights(Caller(certificate))
    rights(Caller("nameless").login(b"root"))
    rights(Caller("root").login(b"alice"))
    rights(Caller("root", token="unknown.1"))
    Caller("nameless").login(b"alice", password=b"wrong")
    print("done")


if __name__ == "__main__":
    main()
