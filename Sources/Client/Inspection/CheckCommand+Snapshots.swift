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

    /// The member whose snapshot shows what fills the database, a follower if there is one; nil if none is read.
    func keyspaceSource(in observation: CheckupObservation) -> CheckupMember? {
        let down: CheckupMember? = observation.members.first { !$0.isLearner && $0.status.answer == nil }
        let rule: HoldRule = HoldRule(trouble: down.map { "\($0.name) does not serve" })
        guard let member = observation.quietMember, let status = member.status.answer,
            only?.check != nil || ByteCount(status.dbSize) <= Self.largest && rule.allows(.snapshot)
        else { return nil }
        return member
    }

    /// What fills the database.
    func keyspace(from snapshots: CheckSnapshots, _ finder: MemberFinder, _ target: ClusterTarget) async
        -> Evidence<KeyspaceReport>
    {
        guard let member = snapshots.profiled else { return .notAsked }
        do {
            let client = try finder.client(for: member.endpoint, of: target)
            let report = try await withTimeLimit(
                timeout, late: { CommandFailure("\(member.name) did not send its data in time") }
            ) { try await snapshots.keyspace(of: client, named: member.name) }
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
        let pairs = MemberVerdict(judgement.evidence).pairs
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
