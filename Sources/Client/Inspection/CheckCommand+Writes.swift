import Archive
import Etcd
import Inspectors
import Model
import Observers

extension CheckCommand {
    /// Which keys are written, as a follower sees it for a short time; not asked unless the user wants only this check.
    func writes(
        _ observation: CheckupObservation, _ finder: MemberFinder, _ target: ClusterTarget
    ) async -> Evidence<WriteReport> {
        guard only?.check == RequestCheck().name else { return .notAsked }
        guard let member = observation.quietMember else {
            let failure = observation.members.lazy.compactMap(\.status.failure).first
            return .failed(failure ?? EvidenceFailure(.other, "no voting member answers"))
        }
        var limit = WriteSample.Limit()
        limit.duration = min(limit.duration, timeout)
        do {
            let client = try finder.client(for: member.endpoint, of: target)
            return .answered(try await .watch(client, named: member.name, limit: limit))
        } catch {
            return .failed(EvidenceFailure(.other, "\(error)"))
        }
    }
}

extension CheckupObservation {
    /// The member to read much data from: a follower if one answers, because the leader has more to do.
    var quietMember: CheckupMember? {
        let voters = members.filter { $0.status.answer != nil && !$0.isLearner }
        return voters.first { $0.status.answer.map { $0.leader != $0.memberID } ?? false } ?? voters.first
    }
}
