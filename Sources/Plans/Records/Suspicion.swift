package import Model

/// The accusations against a cluster's members, from all its consistency inspections.
///
/// A suspended inspection still accuses members, until a later inspection finds that all members agree.
package struct Suspicion {
    /// The evidence against single members.
    package var culprits: [MemberEvidence] = []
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
            culprits += inspection.status.evidence.filter { $0.verdict == .diverged }
            // A majority that agrees clears its members; without a majority no member is cleared.
            let isDecided = inspection.status.evidence.contains { $0.verdict == .consistent }
            if !isDecided { doubt = doubt ?? inspection.status.message }
        }
    }

    package func accuses(_ member: MemberHealth) -> Bool {
        let id = member.id?.text ?? ""
        return culprits.contains { $0.isAbout(id: id, name: member.name, endpoint: member.endpoint) }
    }
}
