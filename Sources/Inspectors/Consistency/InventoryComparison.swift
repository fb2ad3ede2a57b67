import Model

/// Judges the rounds in which the users, roles and leases of the members were compared.
///
/// A member with other users drops writes, and one that lacks a lease keeps its keys for ever. A difference counts only
/// if eight reads in a row show it. Lease IDs, auth revisions and the names of users and roles are compared; up to 64
/// users and roles, also their rights. Passwords cannot be compared.
struct InventoryComparison {
    private let observation: ConsistencyObservation

    init(of observation: ConsistencyObservation) { self.observation = observation }

    /// The members that were asked and did not answer, with the reason.
    var uncompared: [(name: String, reason: String)] {
        observation.members.indices.compactMap { index in
            observation.inventories.lazy.compactMap { $0.members[index].failure }.first.map {
                (observation.members[index].name, "its users and leases could not be read: \($0.message)")
            }
        }
    }

    var disagreements: [Disagreement] {
        let differences = observation.inventories.differences
        return [
            disagreement(
                .usersDiffer, differences.filter { !$0.key.isLease }, in: "users or auth revisions",
                effect: "a member with other users drops writes that the others apply"),
            disagreement(
                .leasesDiffer, differences.filter(\.key.isLease), in: "leases",
                effect: "a member that lacks a lease keeps its keys and locks for ever"),
        ].compactMap(\.self)
    }

    private func disagreement(
        _ code: FindingCode, _ differences: [InventoryItem: Set<Int>], in what: String, effect: String
    ) -> Disagreement? {
        guard !differences.isEmpty else { return nil }
        var held: [Int: Set<InventoryItem>] = [:]
        for index in observation.inventories.compared {
            held[index] = Set(differences.filter { $1.contains(index) }.keys)
        }
        var shown: [String] = differences.sorted { $0.key < $1.key }.prefix(4).map {
            "\(observation.names(of: $1).listed): \($0.text)"
        }
        if differences.count > shown.count { shown.append("\(differences.count - shown.count) more") }
        return Disagreement(
            code: code, pairs: Disagreement.pairs(of: held),
            isConfirmed: observation.inventories.count >= InventoryRound.confirmations,
            detail: " (\(shown.joined(separator: "; "))); \(effect)", subject: what)
    }
}

extension InventoryItem {
    /// The item in a message; a permission is not shown, because it has the names of keys.
    fileprivate var text: String {
        switch self {
        case .authRevision(let revision): "auth revision \(revision)"
        case .user(let name): "user \"\(name.inert)\""
        case .role(let name): "role \"\(name.inert)\""
        case .grant(let user, let role): "role \"\(role.inert)\" of user \"\(user.inert)\""
        case .permission(let role, _): "a permission of role \"\(role.inert)\""
        case .lease(let id): "lease \(LeaseID(signed: id).text)"
        }
    }
}
