/// A part of the fleet that has a limit in the budget of disruption.
package enum DisruptionScope: Hashable, Comparable, Sendable {
    case fleet
    case zone(String)
    case host(String)

    /// The type and the name, as metrics show them; the fleet has no name.
    package var label: (scope: String, name: String) {
        switch self {
        case .fleet: ("fleet", "")
        case .zone(let name): ("zone", name)
        case .host(let name): ("host", name)
        }
    }
}

/// How many turns there are in each part of the fleet.
package struct DisruptionUse: Equatable, Sendable {
    /// The parts with at least one turn.
    package private(set) var counts: [DisruptionScope: Int] = [:]

    /// Counts turns, whatever their state is.
    package init(_ turns: [ClusterDisruption] = []) { for turn in turns { add(turn.scopes) } }

    /// The number of turns in a part of the fleet.
    package func count(in scope: DisruptionScope) -> Int { counts[scope] ?? 0 }

    /// Counts one more turn in each of these parts.
    package mutating func add(_ scopes: some Sequence<DisruptionScope>) {
        for scope in scopes { counts[scope, default: 0] += 1 }
    }
}
