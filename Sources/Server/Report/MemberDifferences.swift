public import Model

/// Decides whether the revision or the key count of a member differs from those of the others; nil is unknown.
package struct MemberDifferences {
    private let counts: [KeyCount]
    private let evidence: [MemberEvidence]
    private let agreeing: [MemberEvidence]
    private let withOtherRevision: [MemberEvidence]
    let now: Timestamp

    /// Takes the members, and the findings and evidence of their comparison.
    ///
    /// Only a comparison can judge revisions: those of one probe differ during any write.
    package init(_ members: [MemberStatus], _ findings: [Finding], _ evidence: [MemberEvidence], at now: Timestamp) {
        self.now = now
        self.evidence = evidence
        counts = members.compactMap { Self.newestCount(of: $0, evidence) }.filter { !$0.isStale(at: now) }
        let names: [String] = findings.filter {
            $0.severity == .critical && [.revisionsDiffer, .revisionOutOfBracket].contains($0.code)
        }.flatMap(\.members)
        withOtherRevision = evidence.filter { names.contains($0.member) }
        agreeing = MemberVerdict(evidence).agreeing
    }

    package init(of cluster: EtcdCluster, _ inspections: [EtcdInspection], at now: Timestamp) {
        let status: EtcdInspectionStatus? = inspections.first {
            $0.spec.type == .consistency && $0.judgesPresentMembers
                && ($0.status.verdict == .diverged || !$0.isStale(at: now))
        }?.status
        self.init(
            cluster.status.members + cluster.status.learners, status?.findings ?? [], status?.evidence ?? [], at: now)
    }

    /// The count of a member, unless it is old.
    package func count(of member: MemberStatus) -> KeyCount? {
        newestCount(of: member).flatMap { $0.isStale(at: now) ? nil : $0 }
    }

    func newestCount(of member: MemberStatus) -> KeyCount? { Self.newestCount(of: member, evidence) }

    /// The count of the probes, or that of a later comparison if it has a later revision or the count has none.
    private static func newestCount(of member: MemberStatus, _ evidence: [MemberEvidence]) -> KeyCount? {
        guard let probed = member.keyCount, let figures = evidence.first(where: { [$0].includes(member) })?.figures,
            let revision = figures["comparedRevision"].flatMap({ Int64($0) }), revision > probed.revision ?? 0,
            let keys = figures["keys"].flatMap({ Int64($0) }),
            let time = figures["comparedAt"].flatMap({ Timestamp($0) }), time >= probed.time
        else { return member.keyCount }
        return KeyCount(keys, at: revision, time: time)
    }

    package func keysDiffer(at member: MemberStatus) -> Bool? { count(of: member)?.differs(among: counts) }

    package func revisionDiffers(at member: MemberStatus) -> Bool? {
        if withOtherRevision.includes(member) { return true }
        return member.phase == .running && agreeing.includes(member) ? false : nil
    }
}

extension EtcdInspection {
    /// Whether its evidence counts: the members have not changed since, or it shows a difference.
    fileprivate var judgesPresentMembers: Bool { status.subject?.outdatedVerdict == nil || status.verdict == .diverged }

    /// The last comparison of the values of the present members; nil if there is none.
    package var lastComparison: LastComparison? { judgesPresentMembers ? LastComparison(in: status.evidence) : nil }
}

/// When and how the values of the members were last compared, which can be long before the last run of their inspection.
public struct LastComparison: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var revision: Int64 = 0
    /// The raw value of a `ComparisonSource`; a newer controller can have further ones.
    public var evidence: String = ""

    public init() {}

    /// Fails if fewer than two members took part.
    package init?(in members: [MemberEvidence]) {
        let compared: [MemberEvidence] = members.filter { $0.figures[ComparisonSource.figure] != nil }
        guard compared.count > 1, let figures = compared.first?.figures, let source = figures[ComparisonSource.figure],
            source != ComparisonSource.none.rawValue, let time = figures["comparedAt"].flatMap({ Timestamp($0) }),
            let revision = figures["comparedRevision"].flatMap({ Int64($0) })
        else { return nil }
        (self.time, self.revision, evidence) = (time, revision, source)
    }

    public static let fields: [Field<LastComparison>] = [
        Field("time", \.time, "When the values were compared."),
        Field("revision", \.revision, "The revision at which they were compared."),
        Field("evidence", \.evidence, "How they were compared: hashes, keptHashes, snapshots or backups."),
    ]
}
