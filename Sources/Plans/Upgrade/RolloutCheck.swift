package import Model

/// A comparison of all members and the time of their reads, made before and during a change of the etcd version.
package struct RolloutCheck: Sendable, Equatable {
    /// When the comparison began.
    package var time: Timestamp
    /// Whether the members hold the same data.
    package var verdict: Verdict
    /// The reason for the verdict, with figures.
    package var message: String
    /// The time of a linearizable read through each member, in microseconds.
    package var reads: [String: Int64] = [:]
    /// Why a version on the way rejects the flags of the cluster.
    package var objection: FlagObjection?

    /// The keys at the top of the v2 store, if the next version does not start with any.
    package var v2Keys: [String] = []
    /// Why a host cannot get a version on the way; nothing was compared then.
    package var missingVersion: String?
    /// nil if no rehearsal was asked for, or if the comparison was not good.
    package var rehearsal: RehearsalVerdict?

    package init(
        time: Timestamp, verdict: Verdict, message: String, reads: [String: Int64] = [:],
        objection: FlagObjection? = nil
    ) {
        (self.time, self.verdict, self.message) = (time, verdict, message)
        (self.reads, self.objection) = (reads, objection)
    }

    /// Whether the members hold the same data, and the next version accepts the flags and the data.
    package var isGood: Bool { verdict == .consistent && objection == nil && v2Keys.isEmpty }

    /// The longest time of reads that is still good after a change: three times that of before, and 50 ms more.
    ///
    /// A busy host easily doubles the time of a fast read.
    package static func limit(before: Int64) -> Int64 { before * 3 + 50_000 }

    /// What got worse for a member since the change began; nil if nothing did.
    ///
    /// - Parameters:
    ///   - member: The name of the member.
    ///   - before: The time of reads before the change, in microseconds.
    /// - Returns: The reason, with figures.
    package func regression(of member: String, since before: Int64?) -> ChangeRefusal? {
        if verdict == .diverged {
            return ChangeRefusal(reason: "MembersDiffer", description: message)
        }
        // A host that is too busy for the comparison also delays the reads; the check is then repeated.
        guard verdict == .consistent, let before, let now = reads[member], now > Self.limit(before: before) else {
            return nil
        }
        return ChangeRefusal(
            reason: "ReadsSlower",
            description: "reads through \(member) take \(Self.text(now)); before the change they took "
                + Self.text(before))
    }

    static func text(_ microseconds: Int64) -> String {
        microseconds < 10_000 ? "\(Double(microseconds / 100) / 10) ms" : "\(microseconds / 1000) ms"
    }
}
