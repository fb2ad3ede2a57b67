import Etcd
import Model

/// Why a new etcd version does not serve the same data as the current one: a pure judgement of a rehearsal.
package struct UpgradeObstacle: Sendable, Equatable {
    package enum Reason: String, Sendable {
        case v2Data = "V2DataPresent"
        case v2Requests = "V2RequestsInLog"
        case ended = "MemberEnded"
        case members = "MembershipDiffers"
        case data = "DataDiffers"
        case flags = "FlagsRejected"
    }

    package let reason: Reason
    /// A clause without a full stop.
    package let message: String
    /// Whole sentences.
    package let remedy: String

    private static let replacement: String =
        "Try the newest patch release. If only this member fails, replace it with a new member before the upgrade."

    /// Names the flags of the member that a version rejects; nil if there are none.
    init?(of version: String, rejecting flags: [String]) {
        guard !flags.isEmpty else { return nil }
        reason = .flags
        message = "etcd \(version) does not start with the member's \(flags.joined(separator: ", ").inert)"
        remedy =
            "Remove or replace these flags when you upgrade; the upgrade guide of etcd names their successors. The data has passed."
    }

    /// Explains why a version has ended.
    init(of version: String, _ end: IsolatedEtcd.Ended) {
        let known: ExitReason? = EtcdLastWords.of(end.evidence[...])?.reason
        reason =
            switch known {
            case .v2Keys?: .v2Data
            case .v2Requests?, .oldLog?: .v2Requests
            default: .ended
            }
        message = "etcd \(version) ends on this data\(known.map { ": \($0.explanation)" } ?? "") (\(end.evidence))"
        remedy =
            known?.preparation
            ?? "If the cause is an old entry of the log, \(ExitReason.raftSnapshot) \(Self.replacement)"
    }

    /// Compares what a version serves with what the current one serves; nil if that is the same.
    init?(of version: String, serving new: ServedState, insteadOf old: ServedState) {
        let figures: [(name: String, new: Int64?, old: Int64?)] = [
            ("the revision", new.hash.revision, old.hash.revision), ("the number of keys", new.keys, old.keys),
            ("the compact revision", new.hash.compactRevision, old.hash.compactRevision),
            ("the hash", Int64(new.hash.hash), Int64(old.hash.hash)),
            ("the revision of users and roles", new.authRevision, old.authRevision),
        ]
        let data: [String] = figures.compactMap { name, new, old in
            guard let new, let old, new != old else { return nil }
            return "\(name) is \(new) instead of \(old)"
        }
        let members: [String] = Self.differences(of: new.members, from: old.members)
        guard !(data + members).isEmpty else { return nil }
        reason = data.isEmpty ? .members : .data
        message = "with etcd \(version), \((data + members).joined(separator: "; "))"
        remedy =
            data.isEmpty && EtcdVersion(version)?.minor == 6
            ? "etcd 3.5 reads the members from the v2 store, and 3.6 from the database. First upgrade all members to "
                + "3.5.26 or a later 3.5, which corrects the database. Then \(ExitReason.raftSnapshot)"
            : Self.replacement
    }

    private static func differences(of new: [EtcdMember], from old: [EtcdMember]) -> [String] {
        func name(_ member: EtcdMember) -> String { "\(member.id) (\(member.peerURLs.joined(separator: ", ").inert))" }
        let changed: [String] = new.compactMap { member in
            guard let former = old.first(where: { $0.id == member.id }) else {
                return "the removed member \(name(member)) is a member again"
            }
            if former.isLearner != member.isLearner {
                return "the member \(name(member)) becomes a \(member.isLearner ? "learner" : "voting member")"
            }
            return former.peerURLs == member.peerURLs ? nil : "the member \(name(former)) becomes \(name(member))"
        }
        return changed + old.filter { !new.map(\.id).contains($0.id) }.map { "the member \(name($0)) is missing" }
    }
}
