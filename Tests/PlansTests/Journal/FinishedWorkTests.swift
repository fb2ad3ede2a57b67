import Model
import Testing

@testable import Plans

/// What the history says about a pass, as a table of states before and after it.
struct FinishedWorkTests {
    private typealias Edit = (inout EtcdCluster) -> Void
    private static let start = Timestamp(secondsSinceEpoch: 1000)
    private static let now = Timestamp(secondsSinceEpoch: 1060)

    /// The sentences; a repair ends with "!".
    private static func text(_ writes: [JournalWrite]) -> String {
        writes.compactMap { write in
            guard case .change(let change) = write.entry else { return nil }
            return change.effects.joined() + (change.isPlanned ? "" : "!")
        }.joined(separator: " | ")
    }

    private static func check(_ expected: String, from before: Edit, to after: Edit) throws {
        var old = try ClusterWriteEffectsTests.cluster()
        before(&old)
        var new = old
        after(&new)
        #expect(text(FinishedWork.entries(of: new, since: old, at: now)) == expected)
        #expect(FinishedWork.entries(of: new, since: new, at: now).isEmpty, "\(expected) is repeated")
    }

    /// A rollout in which the last member tries its new settings.
    private static func trial(_ former: @escaping (inout MemberSettings) -> Void) -> Edit {
        { cluster in
            var (settings, rollout) = (MemberSettings(of: cluster.spec), ClusterRolloutStatus())
            former(&settings)
            cluster.status.members[2].formerSettings = settings
            (rollout.from, rollout.next, rollout.startTime) = (settings.version, "3.5.30", start)
            cluster.status.rollout = rollout
        }
    }

    @Test("A change of all members has one entry, when the last one has it or when it stops")
    func rollouts() throws {
        let accept: Edit = { $0.status.members[2].formerSettings = nil }
        let upgrade = Self.trial { $0.version = "3.5.16" }
        try Self.check("upgraded a from 3.5.16 to 3.5.30", from: upgrade, to: accept)
        try Self.check("downgraded a from 3.6.14 to 3.5.30", from: Self.trial { $0.version = "3.6.14" }, to: accept)
        try Self.check("turned off TLS for a", from: Self.trial { $0.tls = .optional }, to: accept)
        try Self.check(
            "restarted the members of a with new settings (flags)", from: Self.trial { $0.args = ["a": "b"] },
            to: accept)
        let unfinished: Edit = { cluster in
            upgrade(&cluster)
            cluster.status.members[0].settings?.version = "3.5.16"
        }
        try Self.check("", from: unfinished, to: accept)
        try Self.check("rolled back the upgrade of a from 3.5.16 to 3.5.30 at m-2 (MemberEnded)", from: upgrade) {
            var step = ChangeStep.Result($0)
            RolloutProgress.revert("m-2", "MemberEnded", "it ended", &step, at: Self.now)
            $0 = step.record
        }
    }

    @Test("A member that joins or leaves is planned only if a user or a move asked for it")
    func members() throws {
        let promote: Edit = { $0.status.members[2].joiningFor = nil }
        try Self.check(
            "resized a from 2 to 3 members: added m-2", from: { $0.status.members[2].joiningFor = .size }, to: promote)
        try Self.check(
            "replaced the member m-2 with a new one!", from: { $0.status.members[2].joiningFor = .repair }, to: promote)
        let retire = { (cause: ClusterAction.Cause) -> Edit in
            { $0.status.action = ClusterAction(.retire, "m-2", for: cause, because: "") }
        }
        let leave: Edit = { $0.status.members.removeLast() }
        try Self.check("resized a from 3 to 2 members: removed m-2", from: retire(.size), to: leave)
        try Self.check("removed the member m-2!", from: retire(.placement), to: leave)
        let hang: Edit = { cluster in
            cluster.status.action = ClusterAction(.restart, "m-2", for: .repair, because: "")
            cluster.status.action?.startTime = Self.start
            (cluster.status.members[2].pid, cluster.status.members[2].startTime) = (7, Self.start - .seconds(99))
        }
        try Self.check("", from: hang) { $0.status.action = nil }
        try Self.check("restarted the member m-2, which did not serve!", from: hang) {
            ($0.status.action, $0.status.members[2].startTime) = (nil, Self.now)
        }
    }

    @Test("Operations, recoveries, hibernation and deletion have an entry at their end")
    func others() throws {
        let defragment: Edit = { cluster in
            cluster.status.operation = ClusterOperation()
            cluster.status.operation?.type = .defragment
            cluster.status.operation?.done = ["m-1", "m-0"]
            cluster.status.operation?.message = "m-2 does not answer"
        }
        try Self.check("defragmented m-0, m-1", from: defragment) { $0.status.operation?.state = .succeeded }
        try Self.check("failed to defragment all members: m-2 does not answer", from: defragment) {
            $0.status.operation?.state = .failed
        }
        let recover: Edit = { cluster in
            var (recovery, choice) = (ClusterRecoveryStatus(), RecoveryChoice())
            (choice.name, choice.revision, choice.lostRevisions, choice.loss) = ("m-1", 90, 2, .atLeast)
            (recovery.phase, recovery.approved, recovery.choices) = (.recovering, "m-1", [choice])
            cluster.status.recovery = recovery
        }
        try Self.check(
            "recovered a from the data of m-1, at revision 90, without at least 2 later revisions!", from: recover
        ) { $0.status.recovery?.phase = .succeeded }
        try Self.check("hibernated a", from: { _ in }, to: { $0.status.phase = .hibernated })
        let delete: Edit = {
            ($0.metadata.deletionTimestamp, $0.metadata.finalizers) = (Self.start, [EtcdCluster.finalizer])
        }
        try Self.check("deleted a, and moved its data into quarantine", from: delete) { $0.metadata.finalizers = [] }
    }

    @Test("A cut-over is in the history of both clusters, with its beginning")
    func migration() {
        var old = EtcdMigration()
        (old.spec.sourceRef.name, old.spec.destinationRef.name, old.status.phase) = ("a", "b", .cutOver)
        old.status.freezeTime = Self.start
        var new = old
        new.status.phase = .completed
        var expected = RecordedChange(
            .performed, kind: "EtcdMigration", name: "", by: "", at: Self.start + .milliseconds(999),
            effects: ["cut over from a to b"])
        (expected.end, expected.isPlanned, expected.isDangerous) = (Self.now, true, true)
        let writes = FinishedWork.entries(of: new, since: old, at: Self.now)
        #expect(writes.map(\.subject.name) == ["a", "b"] && writes.allSatisfy { $0.entry == .change(expected) })
        #expect(FinishedWork.entries(of: new, since: new, at: Self.now).isEmpty)
    }
}
