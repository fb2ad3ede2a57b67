/// What a request does.
enum RequestVerb: Int, CaseIterable {
    case get, list, count, put, delete, txn, compact, leaseGrant, leaseRevoke, authenticate, auth, defragment, hash
    case status, other

    /// The name in reports; etcd's `Range` is `Get`, `List` or `Count`.
    var name: String { "\(self)".prefix(1).uppercased() + "\(self)".dropFirst() }

    /// The same value for all verbs of one gRPC method.
    var method: RequestVerb { self == .list || self == .count ? .get : self }

    /// The verb of a gRPC method, such as `/etcdserverpb.KV/Range`.
    init(method: Bytes) {
        self =
            switch method {
            case _ where method.hasSuffix("/Range"): .get
            case _ where method.hasSuffix("/Txn"): .txn
            case _ where method.hasSuffix("/Put"): .put
            case _ where method.hasSuffix("/DeleteRange"): .delete
            case _ where method.hasSuffix("/Compact"): .compact
            case _ where method.hasSuffix("/LeaseGrant"): .leaseGrant
            case _ where method.hasSuffix("/LeaseRevoke"): .leaseRevoke
            case _ where method.hasSuffix("/Authenticate"): .authenticate
            case _ where method.hasPrefix("/etcdserverpb.Auth/"): .auth
            case _ where method.hasSuffix("/Defragment"): .defragment
            case _ where method.hasSuffix("/Hash") || method.hasSuffix("/HashKV"): .hash
            case _ where method.hasSuffix("/Status"): .status
            default: .other
            }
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
