public import Model

/// A gRPC method of etcd 3.4 to 3.7, as the gateway sees it.
public enum TrafficMethod: UInt8, CaseIterable, Sendable {
    /// `KV/Range`.
    case range
    /// `KV/RangeStream`.
    case rangeStream
    /// `KV/Put`.
    case put
    /// `KV/DeleteRange`.
    case deleteRange
    /// `KV/Txn`.
    case txn
    /// `KV/Compact`.
    case compact
    /// `Watch/Watch`.
    case watch
    /// `Lease/LeaseGrant`.
    case leaseGrant
    /// `Lease/LeaseRevoke`.
    case leaseRevoke
    /// `Lease/LeaseKeepAlive`.
    case leaseKeepAlive
    /// `Lease/LeaseTimeToLive`.
    case leaseTimeToLive
    /// `Lease/LeaseLeases`.
    case leaseLeases
    /// `Cluster/MemberAdd`.
    case memberAdd
    /// `Cluster/MemberRemove`.
    case memberRemove
    /// `Cluster/MemberUpdate`.
    case memberUpdate
    /// `Cluster/MemberList`.
    case memberList
    /// `Cluster/MemberPromote`.
    case memberPromote
    /// `Maintenance/Alarm`.
    case alarm
    /// `Maintenance/Status`.
    case status
    /// `Maintenance/Defragment`.
    case defragment
    /// `Maintenance/Hash`.
    case hash
    /// `Maintenance/HashKV`.
    case hashKV
    /// `Maintenance/Snapshot`.
    case snapshot
    /// `Maintenance/MoveLeader`.
    case moveLeader
    /// `Maintenance/Downgrade`.
    case downgrade
    /// `Auth/Authenticate`.
    case authenticate
    /// `Auth/AuthEnable`.
    case authEnable
    /// `Auth/AuthDisable`.
    case authDisable
    /// `Auth/AuthStatus`.
    case authStatus
    /// `Auth/UserAdd`.
    case userAdd
    /// `Auth/UserGet`.
    case userGet
    /// `Auth/UserList`.
    case userList
    /// `Auth/UserDelete`.
    case userDelete
    /// `Auth/UserChangePassword`.
    case userChangePassword
    /// `Auth/UserGrantRole`.
    case userGrantRole
    /// `Auth/UserRevokeRole`.
    case userRevokeRole
    /// `Auth/RoleAdd`.
    case roleAdd
    /// `Auth/RoleGet`.
    case roleGet
    /// `Auth/RoleList`.
    case roleList
    /// `Auth/RoleDelete`.
    case roleDelete
    /// `Auth/RoleGrantPermission`.
    case roleGrantPermission
    /// `Auth/RoleRevokePermission`.
    case roleRevokePermission
    /// `Lock/Lock`.
    case lock
    /// `Lock/Unlock`.
    case unlock
    /// `Election/Campaign`.
    case campaign
    /// `Election/Proclaim`.
    case proclaim
    /// `Election/Leader`.
    case leader
    /// `Election/Observe`.
    case observe
    /// `Election/Resign`.
    case resign
    /// `Health/Check`.
    case healthCheck
    /// `Health/Watch`.
    case healthWatch
    /// Any other path; it passes as a write.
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
        let name = path.first == UInt8(ascii: "/") ? UnsafeRawBufferPointer(rebasing: path[1...]) : path
        self = .unknown
        for method in Self.known {
            let text = method.literal
            guard text.utf8CodeUnitCount == name.count + 1 else { continue }
            guard name.isEqual(to: UnsafeRawBufferPointer(start: text.utf8Start + 1, count: name.count)) else {
                continue
            }
            self = method
            return
        }
    }

    /// Finds the method of a path.
    public init(path: String) {
        var path = path
        self = path.withUTF8 { TrafficMethod(path: UnsafeRawBufferPointer($0)) }
    }

    private static let known: [TrafficMethod] = allCases.filter { $0 != .unknown }

    /// The HTTP/2 path; empty for an unknown method.
    public var path: String { literal.description }

    /// What the method does.
    public var verb: TrafficVerb {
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
    public var mayWrite: Bool {
        switch self {
        case .range, .rangeStream, .watch, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .memberList, .status, .hash,
            .hashKV, .snapshot, .authenticate, .authStatus, .userGet, .userList, .roleGet, .roleList, .leader, .observe,
            .healthCheck, .healthWatch:
            false
        default: true
        }
    }

    /// How many messages a call has in each direction.
    public var shape: Shape {
        switch self {
        case .watch, .leaseKeepAlive: .bidirectional
        case .rangeStream, .snapshot, .observe, .healthWatch: .serverStream
        default: .unary
        }
    }

    /// Whether a call with one request can stay open for any time.
    public var waitsWithoutEnd: Bool {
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
