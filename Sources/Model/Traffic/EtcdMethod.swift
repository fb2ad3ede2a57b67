import Glibc

/// A gRPC method of etcd 3.4 to 3.7.
///
/// The client, the gateway, the checks and the analysis of logs all take etcd's methods from here. A gateway asks for
/// their traits with each call, so these are switches that other modules can inline, and they allocate nothing.
public enum EtcdMethod: UInt8, CaseIterable, Sendable {
    case range, rangeStream, put, deleteRange, txn, compact
    case watch
    case leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases
    case memberAdd, memberRemove, memberUpdate, memberList, memberPromote
    case alarm, status, defragment, hash, hashKV, snapshot, moveLeader, downgrade
    case authenticate, authEnable, authDisable, authStatus
    case userAdd, userGet, userList, userDelete, userChangePassword, userGrantRole, userRevokeRole
    case roleAdd, roleGet, roleList, roleDelete, roleGrantPermission, roleRevokePermission
    case lock, unlock
    case campaign, proclaim, leader, observe, resign
    case healthCheck, healthWatch
    /// Any other path; a gateway passes it as a write.
    case unknown

    /// How many messages a call has in each direction.
    public enum Shape: Sendable {
        /// One request and one answer.
        case unary
        /// One request and many answers.
        case serverStream
        /// Many requests and many answers.
        case bidirectional
    }

    /// Finds the method of an HTTP/2 path, such as `/etcdserverpb.KV/Range`.
    public init(path: UnsafeRawBufferPointer) {
        // gRPC's server accepts a path without its first slash, so rules must apply to that form too.
        let skipped: Int = path.first == UInt8(ascii: "/") ? 0 : 1
        self = .unknown
        guard let start = path.baseAddress else { return }
        for method in Self.known {
            let text: StaticString = method.literal
            guard text.utf8CodeUnitCount == path.count + skipped,
                memcmp(start, text.utf8Start + skipped, path.count) == 0
            else { continue }
            self = method
            return
        }
    }

    public init(path: String) {
        var path = path
        self = path.withUTF8 { EtcdMethod(path: UnsafeRawBufferPointer($0)) }
    }

    private static let known: [EtcdMethod] = allCases.filter { $0 != .unknown }

    /// The HTTP/2 path; empty for an unknown method.
    public var path: String { literal.description }

    /// The label `grpc_service` in etcd's metrics, such as `etcdserverpb.KV`.
    public var service: String { String(path.split(separator: "/").first ?? "") }

    /// The label `grpc_method` in etcd's metrics, such as `Range`.
    public var name: String { String(path.split(separator: "/").last ?? "") }

    @inlinable public var verb: TrafficVerb {
        switch self {
        case .range, .rangeStream: .range
        case .put: .put
        case .deleteRange: .deleteRange
        case .txn: .txn
        case .compact: .compact
        case .watch: .watch
        case .leaseGrant: .leaseGrant
        case .leaseRevoke: .leaseRevoke
        case .leaseKeepAlive: .leaseKeepAlive
        case .leaseTimeToLive, .leaseLeases: .leaseRead
        case .memberAdd, .memberRemove, .memberUpdate, .memberList, .memberPromote: .cluster
        case .alarm, .status, .defragment, .hash, .hashKV, .snapshot, .moveLeader, .downgrade, .healthCheck,
            .healthWatch:
            .maintenance
        case .authenticate: .authenticate
        case .authEnable, .authDisable, .authStatus, .userAdd, .userGet, .userList, .userDelete, .userChangePassword,
            .userGrantRole, .userRevokeRole, .roleAdd, .roleGet, .roleList, .roleDelete, .roleGrantPermission,
            .roleRevokePermission:
            .auth
        case .lock, .unlock: .lock
        case .campaign, .proclaim, .leader, .observe, .resign: .election
        case .unknown: .other
        }
    }

    /// Whether a call can change the cluster; `RequestSummary.isWrite` also reads the request.
    @inlinable public var mayWrite: Bool {
        switch self {
        case .range, .rangeStream, .watch, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .memberList, .status, .hash,
            .hashKV, .snapshot, .authenticate, .authStatus, .userGet, .userList, .roleGet, .roleList, .leader, .observe,
            .healthCheck, .healthWatch:
            false
        default: true
        }
    }

    /// Whether a call can be repeated without harm, whatever its request is.
    ///
    /// A second compaction to the same revision has no effect either, but its answer is an error.
    public var isIdempotent: Bool {
        switch self {
        case .alarm, .authEnable, .authDisable, .userChangePassword, .userGrantRole, .roleGrantPermission: true
        default: !mayWrite
        }
    }

    /// How many messages a call has in each direction.
    @inlinable public var shape: Shape {
        switch self {
        case .watch, .leaseKeepAlive: .bidirectional
        case .rangeStream, .snapshot, .observe, .healthWatch: .serverStream
        default: .unary
        }
    }

    /// Whether a call with one request can stay open for any time.
    @inlinable public var waitsWithoutEnd: Bool {
        switch self {
        case .lock, .campaign, .observe, .healthWatch: true
        default: false
        }
    }

    private var literal: StaticString {
        switch self {
        case .range: "/etcdserverpb.KV/Range"
        case .rangeStream: "/etcdserverpb.KV/RangeStream"
        case .put: "/etcdserverpb.KV/Put"
        case .deleteRange: "/etcdserverpb.KV/DeleteRange"
        case .txn: "/etcdserverpb.KV/Txn"
        case .compact: "/etcdserverpb.KV/Compact"
        case .watch: "/etcdserverpb.Watch/Watch"
        case .leaseGrant: "/etcdserverpb.Lease/LeaseGrant"
        case .leaseRevoke: "/etcdserverpb.Lease/LeaseRevoke"
        case .leaseKeepAlive: "/etcdserverpb.Lease/LeaseKeepAlive"
        case .leaseTimeToLive: "/etcdserverpb.Lease/LeaseTimeToLive"
        case .leaseLeases: "/etcdserverpb.Lease/LeaseLeases"
        case .memberAdd: "/etcdserverpb.Cluster/MemberAdd"
        case .memberRemove: "/etcdserverpb.Cluster/MemberRemove"
        case .memberUpdate: "/etcdserverpb.Cluster/MemberUpdate"
        case .memberList: "/etcdserverpb.Cluster/MemberList"
        case .memberPromote: "/etcdserverpb.Cluster/MemberPromote"
        case .alarm: "/etcdserverpb.Maintenance/Alarm"
        case .status: "/etcdserverpb.Maintenance/Status"
        case .defragment: "/etcdserverpb.Maintenance/Defragment"
        case .hash: "/etcdserverpb.Maintenance/Hash"
        case .hashKV: "/etcdserverpb.Maintenance/HashKV"
        case .snapshot: "/etcdserverpb.Maintenance/Snapshot"
        case .moveLeader: "/etcdserverpb.Maintenance/MoveLeader"
        case .downgrade: "/etcdserverpb.Maintenance/Downgrade"
        case .authenticate: "/etcdserverpb.Auth/Authenticate"
        case .authEnable: "/etcdserverpb.Auth/AuthEnable"
        case .authDisable: "/etcdserverpb.Auth/AuthDisable"
        case .authStatus: "/etcdserverpb.Auth/AuthStatus"
        case .userAdd: "/etcdserverpb.Auth/UserAdd"
        case .userGet: "/etcdserverpb.Auth/UserGet"
        case .userList: "/etcdserverpb.Auth/UserList"
        case .userDelete: "/etcdserverpb.Auth/UserDelete"
        case .userChangePassword: "/etcdserverpb.Auth/UserChangePassword"
        case .userGrantRole: "/etcdserverpb.Auth/UserGrantRole"
        case .userRevokeRole: "/etcdserverpb.Auth/UserRevokeRole"
        case .roleAdd: "/etcdserverpb.Auth/RoleAdd"
        case .roleGet: "/etcdserverpb.Auth/RoleGet"
        case .roleList: "/etcdserverpb.Auth/RoleList"
        case .roleDelete: "/etcdserverpb.Auth/RoleDelete"
        case .roleGrantPermission: "/etcdserverpb.Auth/RoleGrantPermission"
        case .roleRevokePermission: "/etcdserverpb.Auth/RoleRevokePermission"
        case .lock: "/v3lockpb.Lock/Lock"
        case .unlock: "/v3lockpb.Lock/Unlock"
        case .campaign: "/v3electionpb.Election/Campaign"
        case .proclaim: "/v3electionpb.Election/Proclaim"
        case .leader: "/v3electionpb.Election/Leader"
        case .observe: "/v3electionpb.Election/Observe"
        case .resign: "/v3electionpb.Election/Resign"
        case .healthCheck: "/grpc.health.v1.Health/Check"
        case .healthWatch: "/grpc.health.v1.Health/Watch"
        case .unknown: ""
        }
    }
}
