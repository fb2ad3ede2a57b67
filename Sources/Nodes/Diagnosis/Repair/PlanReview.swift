import Model

/// Whether a plan still holds after the user has answered, which may have taken long.
///
/// The caller reads the members and the disk again, and also what `needsStorage` and `needsController` name.
package struct PlanReview {
    private let planned: NodeFacts
    private let hasMajority: Bool

    package init(of planned: NodeFacts, _ wishes: NodeWishes) {
        self.planned = planned
        let choice: NodeChoice = NodeChoice(planned, wishes)
        // A cure comes before a refusal, such as that for the alarm which it ends.
        hasMajority = if case .refuse = choice { planned.ownGroup != nil } else { choice.group != nil }
    }

    /// The storage of a serving cluster grows all the time, which changes no plan.
    package var needsStorage: Bool { !hasMajority }
    package var needsController: Bool { planned.controllerView != nil }

    /// Nil if the plan holds.
    package func refusal(now: NodeFacts) -> NodeRefusal? {
        if now.controllerView == .majority { return .majorityAtController }
        let areMembersSame: Bool =
            now.peers.map(\.cluster) == planned.peers.map(\.cluster)
            && now.sightings.map(\.serves) == planned.sightings.map(\.serves)
        let isStorageSame: Bool =
            now.stored?.cluster == planned.stored?.cluster && now.stored?.revision == planned.stored?.revision
            && now.successors == planned.successors
        return areMembersSame && isStorageSame && (hasMajority || !hasSurvivorGoneOn(now)) ? nil : .changedSincePlan
    }

    /// A majority may have returned and gone again.
    ///
    /// The plan has already allowed for each revision that was unknown.
    private func hasSurvivorGoneOn(_ now: NodeFacts) -> Bool {
        RevisionOrder(of: now.disk.reach, to: planned.disk.reach) == .ahead
            || now.sightings.contains { seen in
                let before: PeerSighting? = planned.sightings.first { $0.member.matches(seen.member) }
                return !seen.serves && RevisionOrder(of: seen.revision, to: before?.revision) == .ahead
            }
    }
}
