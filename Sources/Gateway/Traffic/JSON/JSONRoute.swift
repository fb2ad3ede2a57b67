package import Model

/// A path of etcd's JSON API, with the gRPC method that serves it.
package struct JSONRoute: Sendable {
    package let method: EtcdMethod
    /// The positions of the request and the answer in `MessageLayout.all`.
    let request: Int
    let answer: Int

    /// Finds the route of a path such as `/v3/kv/range`; nil if etcd has none.
    package init?(path: String) {
        let parts = path.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0].isEmpty, parts[1] == "v3" || parts[1] == "v3beta",
            let route = Self.all[parts[2]]
        else { return nil }
        self = route
    }

    private init?(_ method: EtcdMethod, request: String, answer: String) {
        guard let request = MessageLayout.index(of: request), let answer = MessageLayout.index(of: answer) else {
            return nil
        }
        (self.method, self.request, self.answer) = (method, request, answer)
    }

    private static let all: [Substring: JSONRoute] = declarations.reduce(into: [:]) { all, row in
        all[row.path[...]] = JSONRoute(row.method, request: row.request, answer: row.answer)
    }

    static let declarations: [(path: String, method: EtcdMethod, request: String, answer: String)] = [
        ("kv/range", .range, "RangeRequest", "RangeResponse"),
        ("kv/put", .put, "PutRequest", "PutResponse"),
        ("kv/deleterange", .deleteRange, "DeleteRangeRequest", "DeleteRangeResponse"),
        ("kv/txn", .txn, "TxnRequest", "TxnResponse"),
        ("kv/compaction", .compact, "CompactionRequest", "Header"),
        ("watch", .watch, "WatchRequest", "WatchResponse"),
        ("lease/grant", .leaseGrant, "LeaseGrantRequest", "LeaseGrantResponse"),
        ("lease/revoke", .leaseRevoke, "LeaseRevokeRequest", "Header"),
        ("kv/lease/revoke", .leaseRevoke, "LeaseRevokeRequest", "Header"),
        ("lease/keepalive", .leaseKeepAlive, "LeaseKeepAliveRequest", "LeaseKeepAliveResponse"),
        ("lease/timetolive", .leaseTimeToLive, "LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse"),
        ("kv/lease/timetolive", .leaseTimeToLive, "LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse"),
        ("lease/leases", .leaseLeases, "Empty", "LeaseLeasesResponse"),
        ("kv/lease/leases", .leaseLeases, "Empty", "LeaseLeasesResponse"),
        ("cluster/member/add", .memberAdd, "MemberAddRequest", "MemberAddResponse"),
        ("cluster/member/remove", .memberRemove, "MemberRemoveRequest", "MemberRemoveResponse"),
        ("cluster/member/update", .memberUpdate, "MemberUpdateRequest", "MemberUpdateResponse"),
        ("cluster/member/list", .memberList, "MemberListRequest", "MemberListResponse"),
        ("cluster/member/promote", .memberPromote, "MemberPromoteRequest", "MemberPromoteResponse"),
        ("maintenance/alarm", .alarm, "AlarmRequest", "AlarmResponse"),
        ("maintenance/status", .status, "Empty", "StatusResponse"),
        ("maintenance/defragment", .defragment, "Empty", "Header"),
        ("maintenance/hash", .hash, "Empty", "HashResponse"),
        ("maintenance/hashkv", .hashKV, "HashKVRequest", "HashKVResponse"),
        ("maintenance/snapshot", .snapshot, "Empty", "SnapshotResponse"),
        ("maintenance/transfer-leadership", .moveLeader, "MoveLeaderRequest", "Header"),
        ("maintenance/downgrade", .downgrade, "DowngradeRequest", "DowngradeResponse"),
        ("auth/enable", .authEnable, "Empty", "Header"),
        ("auth/disable", .authDisable, "Empty", "Header"),
        ("auth/status", .authStatus, "Empty", "AuthStatusResponse"),
        ("auth/authenticate", .authenticate, "AuthenticateRequest", "AuthenticateResponse"),
        ("auth/user/add", .userAdd, "AuthUserAddRequest", "Header"),
        ("auth/user/get", .userGet, "AuthUserGetRequest", "AuthUserGetResponse"),
        ("auth/user/list", .userList, "Empty", "AuthUserListResponse"),
        ("auth/user/delete", .userDelete, "AuthUserDeleteRequest", "Header"),
        ("auth/user/changepw", .userChangePassword, "AuthUserChangePasswordRequest", "Header"),
        ("auth/user/grant", .userGrantRole, "AuthUserGrantRoleRequest", "Header"),
        ("auth/user/revoke", .userRevokeRole, "AuthUserRevokeRoleRequest", "Header"),
        ("auth/role/add", .roleAdd, "AuthRoleAddRequest", "Header"),
        ("auth/role/get", .roleGet, "AuthRoleGetRequest", "AuthRoleGetResponse"),
        ("auth/role/list", .roleList, "Empty", "AuthRoleListResponse"),
        ("auth/role/delete", .roleDelete, "AuthRoleDeleteRequest", "Header"),
        ("auth/role/grant", .roleGrantPermission, "AuthRoleGrantPermissionRequest", "Header"),
        ("auth/role/revoke", .roleRevokePermission, "AuthRoleRevokePermissionRequest", "Header"),
        ("lock/lock", .lock, "LockRequest", "LockResponse"),
        ("lock/unlock", .unlock, "UnlockRequest", "Header"),
        ("election/campaign", .campaign, "CampaignRequest", "CampaignResponse"),
        ("election/proclaim", .proclaim, "ProclaimRequest", "Header"),
        ("election/leader", .leader, "LeaderRequest", "LeaderResponse"),
        ("election/observe", .observe, "LeaderRequest", "LeaderResponse"),
        ("election/resign", .resign, "ResignRequest", "Header"),
    ]
}
