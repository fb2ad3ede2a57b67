package import Model

/// The result of starting the next version on copies of all voting members.
package enum RehearsalVerdict: Sendable, Equatable {
    case passed
    /// The version ends on the copy of a member, or serves something else.
    case failed(member: String, String)
    /// The machine of a member cannot make the rehearsal.
    case notMade(member: String, String)

    /// Why no member may get the version; nil if they may.
    var refusal: ChangeRefusal? {
        switch self {
        case .passed: nil
        case .failed(let member, let cause):
            ChangeRefusal(reason: "RehearsalFailed", description: "on a copy of \(member): \(cause)")
        case .notMade(let member, let cause):
            ChangeRefusal(
                reason: "RehearsalNotMade", description: "the upgrade of \(member) was not rehearsed: \(cause)")
        }
    }
}

extension EtcdClusterSpec {
    /// Whether a change is rehearsed first; the way back to an older version never waits for that.
    package func rehearses(_ change: ClusterRolloutStatus?) -> Bool {
        guard rehearseUpgrades == true, let from = EtcdVersion(change?.from ?? ""),
            let next = EtcdVersion(change?.next ?? "")
        else { return false }
        return from < next
    }
}
