import Crypto
package import Model

/// The identity of a cluster whose members are restored one by one, on machines that do not know of each other.
package struct RestoredCluster: Sendable, Equatable {
    package let id: ClusterID
    /// The members with their new IDs, in the order of the IDs.
    package let members: [EtcdMember]

    /// Derives the IDs that etcd gives to a new cluster with these members and this `--initial-cluster-token`.
    ///
    /// The rule is in etcd's `membership/member.go` and `membership/cluster.go`.
    package init(members: [EtcdMember], token: String) {
        func number(_ bytes: [UInt8]) -> UInt64 { SHA1.hash(bytes).prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
        let named: [EtcdMember] = members.map { member in
            let urls: [String] = member.peerURLs.sorted()
            let id: MemberID = MemberID(number(Array((urls.joined() + token).utf8)))
            return EtcdMember(id: id, name: member.name, peerURLs: urls, clientURLs: [])
        }
        self.members = named.sorted { $0.id < $1.id }
        id = ClusterID(number(self.members.flatMap { withUnsafeBytes(of: $0.id.rawValue.bigEndian, Array.init) }))
    }

    /// Derives the IDs from the members and the data, for machines that share no token.
    ///
    /// Members with equal data form one cluster, whenever they were restored, and etcd keeps a member with other data
    /// out. Half of the cluster ID shows from which cluster the data came.
    ///
    /// - Parameters:
    ///   - members: The names and peer URLs, in any order.
    ///   - source: The ID of the cluster from which the data came; 0 if it is unknown.
    ///   - revision: The revision at which the cluster starts.
    ///   - data: The digest of the data.
    package init(members: [EtcdMember], source: ClusterID, revision: Int64, data: [UInt8]) {
        let named = members.map { EtcdMember(id: 0, name: $0.name, peerURLs: $0.peerURLs.sorted(), clientURLs: []) }
        let list = named.map { "\($0.name)=\($0.peerURLs.joined(separator: " "))" }.sorted().joined(separator: ",")
        let seed = "\(revision) \(Hex.encode(data)) \(list)"
        id = Self.id(Self.number(seed) >> 32 | 1 << 31, source: source)
        self.members = named.map { [id] member in
            var member = member
            // The highest bit stays free, because some readers of etcd's JSON use signed numbers.
            member.id = MemberID(Self.number("\(id.rawValue) \(seed) \(member.name)") >> 1 | 1 << 62)
            return member
        }.sorted { $0.id < $1.id }
    }

    /// Whether a cluster ID was derived for data of another cluster; a foreign ID passes once in 4 billion times.
    package static func isRestored(_ id: ClusterID, from source: ClusterID) -> Bool {
        id == self.id(id.rawValue >> 32, source: source)
    }

    /// The digest of all that clients can read: the keys by their HashKV, the leases, the users and the roles.
    ///
    /// - Throws: `DatabaseError`.
    package static func digest(of file: DatabaseFile, hashKV: UInt32) throws(DatabaseError) -> [UInt8] {
        var message = ProtobufWriter()
        message.uint64(1, UInt64(hashKV))
        for (id, seconds) in try file.leases().sorted(by: { $0.key < $1.key }) {
            message.int64(2, id)
            message.int64(3, seconds)
        }
        let content = try SystemContent(of: file)
        for (key, value) in ["auth", "authRoles", "authUsers"].flatMap(content.entries) {
            message.bytes(4, key)
            message.bytes(5, value)
        }
        return SHA256.hash(message.bytes)
    }

    private static func id(_ upper: UInt64, source: ClusterID) -> ClusterID {
        ClusterID(upper << 32 | number("\(upper) from \(source.rawValue)") >> 32)
    }

    private static func number(_ text: String) -> UInt64 {
        SHA256.hash(text).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
