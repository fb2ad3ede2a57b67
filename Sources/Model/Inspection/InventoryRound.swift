/// Something that all members hold alike, and that the hash of their keys does not cover.
public enum InventoryItem: Sendable, Hashable, Comparable {
    /// The number of changes to users and roles.
    case authRevision(UInt64)
    case user(String)
    case role(String)
    case grant(user: String, role: String)
    /// A permission of a role, as text that is only compared.
    case permission(role: String, String)
    case lease(Int64)

    public var isAuthRevision: Bool { if case .authRevision = self { true } else { false } }

    public var isLease: Bool { if case .lease = self { true } else { false } }
}

/// One comparison of users, roles and leases; each member was read after a linearizable read.
public struct InventoryRound: Sendable, Equatable {
    /// How many rounds must show the same difference.
    ///
    /// Three prove it for anything that is created once: one member held it before and after another one lacked it. The
    /// others are for users and lease IDs that clients remove and create again.
    public static let confirmations: Int = 8

    /// What each member holds and another one lacks, in the order of `ConsistencyObservation.members`.
    public let members: [Evidence<Set<InventoryItem>>]

    /// Creates a round from everything that the members hold.
    ///
    /// Auth revisions count only if all members that answered showed one.
    public init(_ answers: [Evidence<Set<InventoryItem>>]) {
        let held = answers.compactMap(\.answer)
        let common = held.dropFirst().reduce(held.first ?? []) { $0.intersection($1) }
        let hasRevisions = held.allSatisfy { $0.contains(where: \.isAuthRevision) }
        members = answers.map { answer in
            answer.map { $0.subtracting(common).filter { hasRevisions || !$0.isAuthRevision } }
        }
    }
}

extension [InventoryRound] {
    /// The indices of the members that answered in all rounds.
    public var compared: Set<Int> {
        Set((first?.members.indices ?? 0..<0).filter { index in allSatisfy { $0.members[index].answer != nil } })
    }

    /// What only some of the compared members held, the same ones in all rounds, with their indices.
    ///
    /// A change in progress reaches the members one after the other, but it has reached all of them in the next round.
    public var differences: [InventoryItem: Set<Int>] {
        let compared = compared
        let holders = map { round in
            var holders: [InventoryItem: Set<Int>] = [:]
            for index in compared {
                for item in round.members[index].answer ?? [] { holders[item, default: []].insert(index) }
            }
            return holders
        }
        return (holders.first ?? [:]).filter { item, members in
            members != compared && holders.allSatisfy { $0[item] == members }
        }
    }
}
