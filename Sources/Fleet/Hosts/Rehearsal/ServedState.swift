package import Etcd
import Model

/// What an etcd serves after it has applied the log of a member.
package struct ServedState: Sendable, Equatable {
    package var hash: KeyspaceHash
    package var keys: Int64
    /// It counts the changes of users and roles; nil from a release that does not report it.
    package var authRevision: Int64?
    package var members: [EtcdMember]
}

extension IsolatedEtcd {
    /// The value of a metric without labels; nil if etcd does not have it.
    func metric(_ name: String) throws -> Int64? {
        let lines: [Substring.UTF8View] = try page("/metrics", at: .metrics).utf8.split(separator: 10)
        let start: String.UTF8View = "\(name) ".utf8
        return lines.first { $0.starts(with: start) }.flatMap { Double(Substring($0.dropFirst(start.count))) }
            .flatMap { Int64(exactly: $0) }
    }

    /// The HashKV at a revision; 0 is the latest one.
    func hash(at revision: Int64) throws -> KeyspaceHash {
        let text: String = try page("/members/hashkv", at: .peer, sending: #"{"revision":\#(revision)}"#)
        let answer: Value = try Value(json: Array(text.utf8))
        guard let latest = answer[path: "header", "revision"]?.integer else {
            throw RehearsalError("etcd reports no revision of the copy")
        }
        return KeyspaceHash(
            hash: UInt32(truncatingIfNeeded: answer["hash"]?.integer ?? 0), revision: revision == 0 ? latest : revision,
            compactRevision: answer["compact_revision"]?.integer ?? 0)
    }

    func state() throws -> ServedState {
        guard let keys = try metric("etcd_debugging_mvcc_keys_total") else {
            throw RehearsalError("etcd reports no number of keys of the copy")
        }
        return ServedState(
            hash: try hash(at: 0), keys: keys, authRevision: try metric("etcd_debugging_auth_revision"),
            members: try members())
    }

    private func members() throws -> [EtcdMember] {
        guard let members = PeerMemberList.members(in: try page("/members", at: .peer)) else {
            throw RehearsalError("etcd reports no list of members of the copy")
        }
        // The copy publishes a client URL of its own.
        return members.map { EtcdMember(id: $0.id, name: $0.name, peerURLs: $0.peerURLs, isLearner: $0.isLearner) }
    }
}
