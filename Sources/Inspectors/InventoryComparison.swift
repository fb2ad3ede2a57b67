import Model

/// Judges the rounds in which the users, roles and leases of the members were compared.
///
/// A member with other users drops writes, and one that lacks a lease keeps its keys for ever. A difference counts only
/// if eight reads in a row show it. Lease IDs, auth revisions and the names of users and roles are compared; up to 64
/// users and roles, also their rights. Passwords cannot be compared.
struct InventoryComparison {
    private let observation: ConsistencyObservation
    private let remedies: Remedies

    init(of observation: ConsistencyObservation, _ remedies: Remedies) {
        self.observation = observation
        self.remedies = remedies
    }

    /// The members that were asked and did not answer, with the reason.
    var uncompared: [(name: String, reason: String)] {
        observation.members.indices.compactMap { index in
            observation.inventories.lazy.compactMap { $0.members[index].failure }.first.map {
                (observation.members[index].name, "its users and leases could not be read: \($0.message)")
            }
        }
    }

    var findings: [Finding] {
        let differences = observation.inventories.differences
        return [
            finding(
                .usersDiffer, differences.filter { !$0.key.isLease }, in: "users or auth revisions",
                effect: "a member with other users drops writes that the others apply"),
            finding(
                .leasesDiffer, differences.filter(\.key.isLease), in: "leases",
                effect: "a member that lacks a lease keeps its keys and locks for ever"),
        ].compactMap(\.self)
    }

    private func finding(
        _ code: FindingCode, _ differences: [InventoryItem: Set<Int>], in what: String, effect: String
    ) -> Finding? {
        guard !differences.isEmpty else { return nil }
        func names(_ indices: some Sequence<Int>) -> [String] { indices.map { observation.members[$0].name }.sorted() }
        let compared = observation.inventories.compared
        let groups = Dictionary(grouping: compared) { index in Set(differences.filter { $1.contains(index) }.keys) }
        let minority = Majority(of: groups.mapValues(names)).minority
        var shown = differences.sorted { $0.key < $1.key }.prefix(4).map { "\(names($1).listed): \($0.text)" }
        if differences.count > shown.count { shown.append("\(differences.count - shown.count) more") }
        let isConfirmed = observation.inventories.count >= InventoryRound.confirmations
        let headline = Majority.headline(minority, in: what, isConfirmed: isConfirmed)
        let difference = "\(headline) (\(shown.joined(separator: "; ")))"
        let members = minority ?? names(compared)
        guard isConfirmed else {
            return Finding(
                code, .warning, members: members, "\(difference); not confirmed yet",
                remedy: "Wait for the next inspection. It confirms the difference or clears it.")
        }
        guard let minority else {
            return Finding(
                code, .critical, members: members, "\(difference); no majority shows which is right; \(effect)",
                remedy: "Do not remove a member or its data. Start all members, so that a majority can show which "
                    + "one is wrong.")
        }
        return Finding(
            code, .critical, members: members, "\(difference); \(effect)",
            remedy: remedies.replace(minority))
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
        case .lease(let id): "lease \(String(UInt64(bitPattern: id), radix: 16))"
        }
    }
}
