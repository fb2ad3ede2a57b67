package import Model

/// The verdict at the end of each restore and repair, about one member.
///
/// The work has succeeded if the member serves the expected data, takes a write, and agrees with its peers. All figures
/// come from that member. An expected figure that it has not reported is a flaw.
package struct MemberProof: Sendable, Equatable {
    /// etcd's HashKV; two of them can be compared only if their compact revisions are equal.
    package struct Hash: Sendable, Equatable {
        package let value: Int64
        /// -1 if nothing was compacted.
        package let compactRevision: Int64

        package init(_ value: Int64, compactRevision: Int64) {
            self.value = value
            self.compactRevision = compactRevision
        }
    }

    /// The figures of some data; nil is a figure that is not expected, or was not reported.
    package struct Figures: Sendable, Equatable {
        package var cluster: ClusterID?
        /// A member may be beyond the expected revision, because clients write and leases end.
        package var revision: Int64?
        /// The number of keys at the expected revision.
        package var keys: Int64?
        /// The hash at the expected revision.
        package var hash: Hash?

        package init(cluster: ClusterID? = nil, revision: Int64? = nil, keys: Int64? = nil, hash: Hash? = nil) {
            self.cluster = cluster
            self.revision = revision
            self.keys = keys
            self.hash = hash
        }
    }

    /// What has become of a request that passes the quota, the alarms and raft.
    package enum Write: Sendable, Equatable {
        case taken
        case noSpace
        case corrupt
        case failed(String)
        /// The caller accepts a member that takes no write yet, and reports that itself.
        case waived
    }

    /// Another member of the cluster, compared with this one.
    package struct Peer: Sendable, Equatable {
        package let name: String
        /// Its revision before this member has applied all committed entries, and reported its own.
        package var revisionBefore: Int64?
        /// Its revision after it has in turn applied all committed entries.
        package var revisionAfter: Int64?
        /// The hashes of both members at one revision.
        package var hash: Hash?
        package var ownHash: Hash?

        package init(_ name: String, revisionBefore: Int64? = nil, revisionAfter: Int64? = nil) {
            self.name = name
            self.revisionBefore = revisionBefore
            self.revisionAfter = revisionAfter
        }

        /// Whether the hashes are equal; nil if they cannot be compared.
        package var hasSameHash: Bool? {
            guard let hash, let ownHash, hash.compactRevision == ownHash.compactRevision else { return nil }
            return hash == ownHash
        }

        /// Members with the same log have the same revision at each entry, so the own one lies between the two of the peer.
        func differs(fromMemberAt revision: Int64?) -> Bool {
            if hasSameHash == false { return true }
            guard let revision else { return false }
            return revisionBefore.map { revision < $0 } == true || revisionAfter.map { revision > $0 } == true
        }
    }

    package enum Flaw: Sendable, Equatable {
        case otherCluster
        case behind
        case otherContent
        case differs(from: [String])
        case noSpace
        case corrupt
        case writeFailed(String)
        /// The member has not reported a figure that is expected.
        case unread
        /// No peer has a hash that can be compared.
        case uncompared
    }

    package let member: String
    package var expected: Figures
    package var served: Figures
    package var write: Write
    /// Empty if the expected figures alone show that the members agree.
    package var peers: [Peer]

    package init(of member: String, expected: Figures, served: Figures, write: Write, peers: [Peer] = []) {
        self.member = member
        self.expected = expected
        self.served = served
        self.write = write
        self.peers = peers
    }

    /// Why the work has not succeeded; wrong data comes before a refused write, and that before what is unknown.
    package var flaw: Flaw? {
        if Self.differ(expected.cluster, served.cluster) { return .otherCluster }
        if let least = expected.revision, let revision = served.revision, revision < least { return .behind }
        if Self.differ(expected.keys, served.keys) || Self.differ(expected.hash, served.hash) { return .otherContent }
        // Without a write, nothing shows that the member has applied all that its peers have.
        let revision: Int64? = write == .taken ? served.revision : nil
        let others: [String] = peers.filter { $0.differs(fromMemberAt: revision) }.map(\.name)
        if !others.isEmpty { return .differs(from: others) }
        switch write {
        case .noSpace: return .noSpace
        case .corrupt: return .corrupt
        case .failed(let cause): return .writeFailed(cause)
        case .taken, .waived: break
        }
        let isRead: [Bool] = [
            expected.cluster == nil || served.cluster != nil, expected.revision == nil || served.revision != nil,
            expected.keys == nil || served.keys != nil, expected.hash == nil || served.hash != nil,
        ]
        if isRead.contains(false) { return .unread }
        return peers.isEmpty || peers.contains { $0.hasSameHash == true } ? nil : .uncompared
    }

    /// Whether the member has other data than each of its peers, so that it must not serve clients.
    package var standsAlone: Bool { flaw == .differs(from: peers.map(\.name)) }

    /// The flaw as a sentence without a remedy.
    package var problem: String? { flaw.map { "\(member.inert) \(text(of: $0))" } }

    private func text(of flaw: Flaw) -> String {
        switch flaw {
        case .otherCluster:
            return "serves cluster \(Self.text(served.cluster)) instead of \(Self.text(expected.cluster))"
        case .behind:
            return "serves revision \(Self.text(served.revision)), but its data had \(Self.text(expected.revision))"
        case .otherContent:
            return "has \(Self.content(of: served)) at revision \(Self.text(expected.revision)), but its data had "
                + Self.content(of: expected)
        case .differs(let names):
            let others: [String] = peers.filter { names.contains($0.name) }.map { peer in
                peer.name.inert + (peer.revisionAfter.map { " at revision \($0)" } ?? "")
            }
            return "has other data\(served.revision.map { " at revision \($0)" } ?? "") than \(others.listed)"
        case .noSpace: return "rejects writes, because a database has reached its quota"
        case .corrupt: return "rejects writes, because the alarm CORRUPT is active"
        case .writeFailed(let cause): return "takes no write (\(cause.inert))"
        case .unread: return "does not report the figures of its data"
        case .uncompared: return "could not be compared with \(peers.map(\.name.inert).listed)"
        }
    }

    private static func differ<Figure: Equatable>(_ expected: Figure?, _ served: Figure?) -> Bool {
        expected != nil && served != nil && expected != served
    }

    private static func text(_ figure: (some Sendable)?) -> String { figure.map { "\($0)" } ?? "unknown" }

    private static func content(of figures: Figures) -> String {
        [figures.keys.map { $0.counted("key") }, figures.hash.map { "HashKV \($0.value)" }].compactMap(\.self).listed
    }
}
