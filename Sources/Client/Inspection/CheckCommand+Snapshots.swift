import System
import Archive
import Etcd
import Inspectors
import Model
import Observers

/// What `lodestone check` reads from snapshots of members.
extension CheckCommand {
    /// A larger database is read only if the user asks for this check.
    private static let largest = ByteCount.gibibytes(1)

    /// What fills the database, from a snapshot of a follower if there is one.
    func keyspace(
        _ observation: CheckupObservation, _ finder: MemberFinder, _ target: ClusterTarget, in session: Session
    ) async -> Evidence<KeyspaceReport> {
        let down: CheckupMember? = observation.members.first { !$0.isLearner && $0.status.answer == nil }
        let rule: HoldRule = HoldRule(trouble: down.map { "\($0.name) does not serve" })
        guard let member = observation.quietMember, let status = member.status.answer,
            only?.check != nil || ByteCount(status.dbSize) <= Self.largest && rule.allows(.snapshot)
        else { return .notAsked }
        let scratch = session.path(scratch)
        do {
            let client = try finder.client(for: member.endpoint, of: target)
            let report = try await withTimeLimit(
                timeout, late: { CommandFailure("\(member.name) did not send its data in time") }
            ) {
                let snapshot = try await MemberSnapshot.read(client, named: member.name, scratch: scratch)
                let coldAge = KeyspaceCheck.ages(nil).cold
                return try await KeyspaceReport.read(snapshot, from: member.name, coldAge: coldAge)
            }
            return .answered(report)
        } catch {
            // Without a directory for the snapshot, for example, all other checks are still worth their result.
            return only?.check == nil ? .notAsked : .failed(EvidenceFailure(.other, "\(error)"))
        }
    }

    /// Adds the names of the keys in which members differ to the judgement.
    func nameKeys(
        in judgement: inout Judgement, of observation: ConsistencyObservation, _ finder: MemberFinder,
        _ target: ClusterTarget, in session: Session
    ) async {
        let pairs = MemberComparison.pairs(in: judgement.evidence)
        guard judgement.verdict == .diverged, !pairs.isEmpty, HoldRule(trouble: observation.trouble).allows(.snapshot)
        else { return }
        let size: Int64 = observation.members.compactMap { $0.samples.last?.answer?.dbSize }.max() ?? 0
        let timeout: Duration = timeout + SnapshotHashes.longestTransfer(of: size) * (pairs.count + 1)
        let comparison = MemberComparison(scratch: session.path(scratch)) { try finder.client(for: $0, of: target) }
        do {
            let differences = try await withTimeLimit(
                timeout, late: { CommandFailure("the members did not send their data in time") }
            ) { try await comparison.differences(of: pairs) }
            judgement.name(differences)
        } catch {
            judgement.message += "; the keys that differ are unknown: \(error)"
        }
    }
}
