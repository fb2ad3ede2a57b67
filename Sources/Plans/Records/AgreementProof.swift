import Model

/// Decides whether comparisons have refuted the alarm CORRUPT, which says that the members hold different data.
enum AgreementProof {
    /// Whether the values of all voting members were found equal after the alarm was first seen, and after each start.
    static func exists(among inspections: [EtcdInspection], for voters: [MemberHealth], of cluster: EtcdCluster) -> Bool
    {
        let alarms: [Finding] = inspections.flatMap(\.status.findings).filter { $0.code == .alarmCorrupt }
        let verdict: MemberVerdict = MemberVerdict(of: inspections)
        guard let raised = alarms.compactMap(\.since).min(), verdict.differing.isEmpty, verdict.dispute == nil else {
            return false
        }
        let start: Timestamp = cluster.status.members.compactMap(\.startTime).reduce(raised, max)
        return inspections.contains { inspection in
            guard inspection.spec.type == .consistency, inspection.status.verdict == .consistent,
                let time = inspection.contentComparedTime, time > start
            else { return false }
            let equal: [String] = inspection.status.evidence.filter { $0.verdict == .consistent }.map(\.id)
            return voters.allSatisfy { voter in voter.id.map { equal.contains($0.text) } ?? false }
        }
    }
}
