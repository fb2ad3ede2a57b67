import Model

/// Decides whether the result of an inspection is still about the cluster that the newest probe has seen.
///
/// An outdated result becomes Unknown and loses its findings, until a run replaces it. A health inspection needs no
/// such rule, because it judges each probe itself. The pass over the cluster applies the rule too, so that Consistent
/// never waits for the loop of the inspection.
///
/// The next comparison begins as soon as a further member serves, or all do; a cluster that has only lost members keeps
/// its pace. After five such runs in a row, they are a minute apart. A checkup keeps its findings about present
/// members.
struct SubjectChange {
    /// After so many runs in a row that followed a change, a member is flapping, and runs keep a distance.
    private static let mostRuns: Int = 5
    /// These stay until a comparison refutes them, because work avoids members on their word.
    private static let lasting: [FindingCode] = [.learnerDiffers, .alarmCorrupt]

    private let inspection: EtcdInspection
    private let judged: InspectionSubject
    private let present: InspectionSubject

    /// Nil if one of the two subjects is unknown, as in a record of an earlier release.
    init?(of inspection: EtcdInspection, seen present: InspectionSubject?) {
        guard let judged = inspection.status.subject, let present else { return nil }
        (self.inspection, self.judged, self.present) = (inspection, judged, present)
    }

    /// The subject of a new run, which began after a probe.
    static func subject(seen: InspectionSubject?, after inspection: EtcdInspection) -> InspectionSubject? {
        guard inspection.spec.type != .health, var subject = seen else { return nil }
        if let last = inspection.status.subject, last.outdatedVerdict != nil {
            subject.changes = min(last.changes + 1, mostRuns)
        }
        return subject
    }

    /// What has changed, as a clause; nil if the result still counts.
    private var difference: String? {
        if present.clusterID != judged.clusterID { return "another cluster answers" }
        if isSeenByRun { return nil }
        if present.members != judged.members { return "the list of members has changed" }
        // A checkup is about trouble ahead, which a restart does not end.
        guard inspection.spec.type != .checkup, present.serving != judged.serving else { return nil }
        return "other members serve"
    }

    /// Whether the run has found the present members before a probe did.
    private var isSeenByRun: Bool {
        let evidence: [MemberEvidence] = inspection.status.evidence
        let judged: [MemberEvidence] = evidence.filter { ![.unknown, .unreachable].contains($0.verdict) }
        return !evidence.isEmpty && evidence.map(\.id).sorted() == present.members
            && judged.map(\.id).sorted() == present.serving
    }

    /// Takes back a result that no longer counts.
    func apply(to record: inout EtcdInspection, at now: Timestamp) {
        guard judged.outdatedVerdict == nil else { return }
        guard let difference else {
            if inspection.spec.type != .checkup || present.members != judged.members {
                record.status.subject?.members = present.members
                record.status.subject?.serving = present.serving
            }
            return
        }
        record.status.subject?.outdatedVerdict = inspection.status.verdict
        // A member that differed stays Diverged until a comparison shows that it agrees, or that it has left.
        guard record.status.verdict != .diverged else { return }
        record.status.verdict = .unknown
        record.status.membersStarting = nil
        record.status.message = "\(difference) since the last run; the next one follows"
        record.status.findings.removeAll { !stays($0) }
        record.status.conditions.set(
            Condition(.ready, .unknown, reason: Verdict.unknown.rawValue, message: record.status.message), at: now,
            generation: record.metadata.generation)
    }

    private func stays(_ finding: Finding) -> Bool {
        guard inspection.spec.type == .checkup else { return Self.lasting.contains(finding.code) }
        // The findings of a checkup take rounds to open, so only those about former members go.
        let gone: [String] = inspection.status.evidence.filter {
            !present.members.isEmpty && !$0.id.isEmpty && !present.members.contains($0.id)
        }.map(\.member)
        return finding.members.isEmpty || !finding.members.allSatisfy(gone.contains)
    }

    /// When an outdated result is replaced; nil if it counts, or if the usual pace is soon enough.
    ///
    /// A cluster that has only lost members, or waits for a new one, gets no additional work.
    func dueTime(afterRunAt start: Timestamp) -> Timestamp? {
        guard judged.outdatedVerdict != nil, !present.serving.isEmpty else { return nil }
        let isBack: Bool = present.members == judged.members && present.serving == judged.serving
        guard isBack || present.serving == present.members || !present.serving.allSatisfy(judged.serving.contains)
        else { return nil }
        return judged.changes < Self.mostRuns ? start : start + InspectionPace.soon
    }
}
