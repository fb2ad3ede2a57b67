import Model

enum RequestVerb: Int, CaseIterable {
    case get, list, count, put, delete, txn, compact, leaseGrant, leaseRevoke, authenticate, auth, defragment, hash
    case status, other

    /// The name in reports; etcd's `Range` is `Get`, `List` or `Count`.
    var name: String { "\(self)".prefix(1).uppercased() + "\(self)".dropFirst() }

    /// The same value for all verbs of one gRPC method.
    var method: RequestVerb { self == .list || self == .count ? .get : self }

    /// The methods that reports name; the more frequent ones come first.
    private static let methods: [(EtcdMethod, RequestVerb)] = [
        (.range, .get), (.txn, .txn), (.put, .put), (.deleteRange, .delete), (.compact, .compact),
        (.leaseGrant, .leaseGrant), (.leaseRevoke, .leaseRevoke), (.authenticate, .authenticate),
        (.defragment, .defragment), (.hash, .hash), (.hashKV, .hash), (.status, .status),
    ]
    /// Only the end of a path is compared, because a collector of logs may have escaped its slashes.
    private static let endings: [(text: [UInt8], verb: RequestVerb)] = methods.map { (Array("/\($0.name)".utf8), $1) }
    private static let authService: [UInt8] = Array("/\(EtcdMethod.authenticate.service)/".utf8)

    /// The verb of a gRPC method, such as `/etcdserverpb.KV/Range`.
    init(method: Bytes) {
        let path: UnsafeRawBufferPointer = method.buffer
        let named: RequestVerb? = Self.endings.first { path.suffix($0.text.count).elementsEqual($0.text) }?.verb
        self = named ?? (path.starts(with: Self.authService) ? .auth : .other)
    }

    /// The verb of a field of etcd's `InternalRaftRequest`, or of the operation of a trace; nil for other names.
    init?(operation name: Bytes) {
        switch name {
        case _ where name.equals("range"): self = .get
        case _ where name.equals("txn") || name.equals("transaction"): self = .txn
        case _ where name.equals("put"): self = .put
        case _ where name.equals("delete_range"): self = .delete
        case _ where name.equals("compaction") || name.equals("compact"): self = .compact
        case _ where name.equals("lease_grant"): self = .leaseGrant
        case _ where name.equals("lease_revoke"): self = .leaseRevoke
        case _ where name.equals("authenticate"): self = .authenticate
        case _ where name.hasPrefix("auth_") && !name.equals("auth_revision"): self = .auth
        default: return nil
        }
    }
}
