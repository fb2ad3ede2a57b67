/// Which members hold the right data: the one reading of the evidence that comparisons have stored.
///
/// A member that differs is *outvoted* if a majority of the voters has named it, and *disputed* without such a majority.
package struct MemberVerdict: Sendable {
    /// A member that may hold wrong data, and the one that it is compared with.
    package struct Pair: Sendable, Equatable {
        package let member: MemberEvidence
        package let reference: MemberEvidence
    }

    /// The members of a majority whose values were found equal.
    package var agreeing: [MemberEvidence] = []
    package var outvoted: [MemberEvidence] = []
    package var disputed: [MemberEvidence] = []
    /// The members that were not compared.
    package var unknown: [MemberEvidence] = []
    /// The members that no work reads; it follows the first group, so that nothing joins the data of two groups.
    package var avoided: [MemberEvidence] = []
    /// The message of an inspection that has found a difference, but no majority that agrees.
    package var dispute: String?
    /// The names of the members of `spec.learners` whose data differs from that of the voting members.
    package var learners: Set<String> = []

    /// Reads the evidence of one comparison.
    package init(_ evidence: [MemberEvidence] = []) { add(evidence) }

    /// Reads the consistency inspections among those of a cluster.
    ///
    /// A difference counts until a later inspection finds that all members agree, also if its inspection is suspended.
    package init(of inspections: [EtcdInspection]) {
        let all: [EtcdInspectionStatus] = inspections.filter { $0.spec.type == .consistency }.map(\.status)
        learners = Set(all.flatMap(\.findings).filter { $0.code == .learnerDiffers }.flatMap(\.members))
        let refuted: Timestamp? = all.filter { $0.verdict == .consistent }.compactMap(\.lastRunTime).max()
        let open: [EtcdInspectionStatus] = all.filter { status in
            guard let refuted, let run = status.lastRunTime else { return status.verdict == .diverged }
            return status.verdict == .diverged && run >= refuted
        }
        for status in open { add(status.evidence) }
        dispute = open.first { !MemberVerdict($0.evidence).hasMajority }?.message
        if open.isEmpty { add(all.first { $0.verdict != .diverged && !$0.evidence.isEmpty }?.evidence ?? []) }
    }

    package var differing: [MemberEvidence] { outvoted + disputed }

    /// Whether a majority is known to agree, and has named all members that differ.
    package var hasMajority: Bool { !agreeing.isEmpty && disputed.isEmpty }

    /// Whether the disputed members form several groups.
    package var isSplit: Bool { disputed.contains { $0.group ?? 1 > 1 } }

    /// The members whose keys can be compared: each one that differs, with one that agrees with the majority.
    ///
    /// Without a majority, a member of the first group is the reference of the other groups.
    package var pairs: [Pair] {
        let differing: [MemberEvidence] = differing.filter { !$0.endpoint.isEmpty }
        guard let reference = agreeing.first ?? differing.min(by: { $0.group ?? .max < $1.group ?? .max })
        else { return [] }
        return differing.filter { $0.member != reference.member && ($0.group == nil || $0.group != reference.group) }
            .map { Pair(member: $0, reference: reference) }
    }

    private mutating func add(_ evidence: [MemberEvidence]) {
        // Releases up to 1.1 have stored no mark, and have also named members without a majority.
        let isBacked: Bool = evidence.count { $0.verdict == .consistent } * 2 > evidence.count
        let isSplit: Bool = evidence.contains { $0.group ?? 1 > 1 }
        for member in evidence {
            let isOutvoted: Bool = member.verdict == .diverged && member.group == nil && (isBacked || member.isMarked)
            switch member.verdict {
            case .consistent: agreeing.append(member)
            case .diverged where isOutvoted: outvoted.append(member)
            case .diverged: disputed.append(member)
            default: unknown.append(member)
            }
            // A member that is away can belong to any group.
            let isOfOtherGroup: Bool = isSplit && (member.group.map { $0 > 1 } ?? (member.agreement != nil))
            if isOutvoted || isOfOtherGroup { avoided.append(member) }
        }
    }
}

/// The stored form of the verdict, which is among the figures that releases have published.
extension MemberEvidence {
    /// The number of its group, from 1, if the members differ without a majority; otherwise nil.
    package var group: Int? {
        get { figures["group"].flatMap { Int($0) } }
        set { figures["group"] = newValue?.description }
    }

    fileprivate var isMarked: Bool { figures["outvoted"] != nil }

    /// Notes that a majority has named the member.
    package mutating func outvote() { (figures["group"], figures["outvoted"]) = (nil, "true") }

    /// The last comparison in which the member agreed with a majority; nil if none is known.
    package var agreement: (revision: Int64, time: Timestamp)? {
        get {
            let prefix: String = verdict == .consistent ? "compared" : "agreed"
            guard let revision = figures["\(prefix)Revision"].flatMap({ Int64($0) }),
                let time = figures["\(prefix)At"].flatMap({ Timestamp($0) })
            else { return nil }
            return (revision, time)
        }
        set {
            (figures["agreedRevision"], figures["agreedAt"]) = (
                newValue?.revision.description, newValue?.time.description
            )
        }
    }
}

extension [MemberEvidence] {
    package func includes(_ member: MemberHealth) -> Bool {
        contains { $0.isAbout(id: member.id?.text ?? "", name: member.name, endpoint: member.endpoint) }
    }

    package func includes(_ member: MemberStatus) -> Bool {
        contains { $0.isAbout(id: member.id, name: member.name, endpoint: member.endpoint) }
    }
}
