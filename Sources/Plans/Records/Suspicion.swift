package import Model

/// The accusations against a cluster's members, from all its consistency inspections.
///
/// A suspended inspection still accuses members, until a later inspection finds that all members agree.
package struct Suspicion {
    /// The evidence against single members.
    package var culprits: [MemberEvidence] = []
    /// The part of it that no majority supports.
    package var undecided: [MemberEvidence] = []
    /// Why the members' data may be wrong, if they differ without a majority.
    package var doubt: String?
    /// The names of the members of `spec.learners` whose data differs from that of the voting members.
    package var learners: Set<String> = []

    /// Creates a value without accusations.
    package init() {}

    /// Collects the accusations of inspections.
    package init(of inspections: [EtcdInspection]) {
        learners = Set(inspections.flatMap(\.status.findings).filter { $0.code == .learnerDiffers }.flatMap(\.members))
        let refuted = inspections.filter { $0.status.verdict == .consistent }.compactMap(\.status.lastRunTime).max()
        for inspection in inspections where inspection.status.verdict == .diverged {
            if let refuted, let run = inspection.status.lastRunTime, run < refuted { continue }
            let differing: [MemberEvidence] = inspection.status.evidence.filter { $0.verdict == .diverged }
            culprits += differing
            undecided += differing.filter { !inspection.status.evidence.outvoted.contains($0) }
            // A majority that agrees clears its members; without a majority no member is cleared.
            if !inspection.status.evidence.hasMajority { doubt = doubt ?? inspection.status.message }
        }
    }

    package func accuses(_ member: MemberHealth) -> Bool { Self.names(member, in: culprits) }

    /// Whether work must not read a member; without a majority, it follows the first group.
    package func avoids(_ member: MemberHealth) -> Bool {
        accuses(member) && !Self.names(member, in: undecided.filter { $0.group ?? 1 == 1 })
    }

    /// Whether a member differs from others, and nothing shows who is right.
    func isUndecided(_ member: MemberHealth) -> Bool { Self.names(member, in: undecided) }

    private static func names(_ member: MemberHealth, in evidence: [MemberEvidence]) -> Bool {
        evidence.contains { $0.isAbout(id: member.id?.text ?? "", name: member.name, endpoint: member.endpoint) }
    }
}
