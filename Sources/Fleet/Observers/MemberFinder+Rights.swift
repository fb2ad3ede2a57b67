import Etcd
public import Model
import Transport

extension MemberFinder {
    /// Whether a member that serves denies the calls that need the role root, such as snapshots.
    ///
    /// etcd checks the rights for a hash before it refuses a future revision, so the question costs nothing.
    public func lacksRoot(_ target: ClusterTarget, in health: HealthObservation) async -> Bool {
        guard target.credentials != nil || target.tls?.clientCertificate != nil,
            let member = health.members.first(where: { $0.isServing && !$0.isLearner }),
            let client = try? client(for: member.endpoint, of: target)
        else { return false }
        do {
            _ = try await KeptHashes(client).hash(at: .max, timeout: Probe.patience)
            return false
        } catch {
            return error.isMissingRight
        }
    }
}
