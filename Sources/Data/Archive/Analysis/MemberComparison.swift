public import Etcd
package import Model

/// Names the keys in which members differ: reads their snapshots and compares them.
public struct MemberComparison: Sendable {
    private let scratch: String
    private let client: @Sendable (String) throws -> EtcdClient

    /// Creates a comparison.
    ///
    /// - Parameters:
    ///   - scratch: A directory with space for the databases of two members.
    ///   - client: The client for a URL.
    public init(scratch: String, client: @escaping @Sendable (String) throws -> EtcdClient) {
        (self.scratch, self.client) = (scratch, client)
    }

    /// Compares members one after the other.
    ///
    /// - Parameter pairs: The members.
    /// - Returns: The differences by the name of the first member of each pair.
    /// - Throws: The first error; a difference is never guessed.
    package func differences(of pairs: [MemberVerdict.Pair]) async throws -> [String: DataDifference] {
        var result: [String: DataDifference] = [:]
        var reference: (name: String, state: ComparedMember)?
        for pair in pairs {
            let other: ComparedMember
            if let reference, reference.name == pair.reference.member {
                other = reference.state
            } else {
                other = try await state(of: pair.reference)
                reference = (pair.reference.member, other)
            }
            let own = try await state(of: pair.member, after: other)
            result[pair.member.member] = try await .read(own, against: other, of: pair.reference.member) { key in
                // Members with the alarm CORRUPT answer no read, and take no writes either.
                if (try? await has(key, at: pair.reference)) == true { return false }
                return (try? await has(key, at: pair.member)) != false
            }
        }
        return result
    }

    private func has(_ key: [UInt8], at member: MemberEvidence) async throws -> Bool {
        try await client(member.endpoint).range(RangeRequest(.key(key), content: .countOnly), timeout: .seconds(1))
            .count > 0
    }

    /// How long a member may take to apply what the other one has applied.
    private static let patience = Duration.seconds(5)

    /// Reads a snapshot of a member, after it has applied everything that is in `earlier`.
    private func state(of member: MemberEvidence, after earlier: ComparedMember? = nil) async throws -> ComparedMember {
        let client = try client(member.endpoint)
        let deadline = ContinuousClock.now + Self.patience
        var before = try await client.status(timeout: Self.patience).raftAppliedIndex
        while let earlier, before < earlier.appliedIndexes.upperBound, ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(100))
            before = try await client.status(timeout: Self.patience).raftAppliedIndex
        }
        let snapshot = try await MemberSnapshot.read(client, named: member.member, scratch: scratch)
        let after = try await client.status(timeout: Self.patience).raftAppliedIndex
        return ComparedMember(snapshot: snapshot, appliedIndexes: before...max(before, after))
    }
}

/// The data of a member, and how much of the raft log is in it.
struct ComparedMember: Sendable {
    let snapshot: MemberSnapshot
    /// The applied indexes before and after the snapshot was taken.
    let appliedIndexes: ClosedRange<UInt64>

    /// The newest revision at which equal members have equal data.
    ///
    /// Without writes in between, that is the newer revision of both: a member with an older one has lost writes. Such a
    /// member is also known by an older revision after it has applied more of the log. Otherwise only the revisions that
    /// both have can be compared.
    static func comparableRevision(
        _ own: (revision: Int64, applied: ClosedRange<UInt64>), _ other: (revision: Int64, applied: ClosedRange<UInt64>)
    ) -> Int64 {
        let isSameLog = own.applied == other.applied && own.applied.count == 1
        let hasLostWrites = own.applied.lowerBound >= other.applied.upperBound && own.revision < other.revision
        return isSameLog || hasLostWrites ? max(own.revision, other.revision) : min(own.revision, other.revision)
    }
}
