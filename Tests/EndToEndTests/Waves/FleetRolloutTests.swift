import Model
import TestSupport
import Testing

/// One change reaches many real clusters in waves.
@Suite(.timeLimit(.minutes(30)))
struct FleetRolloutTests {
    private static func manifest(_ name: String, size: Int = 1, more: String = "") -> String {
        ControllerFixture.manifest(
            name, size: size,
            more: "  inspections: {health: {interval: 1s}, checkup: {enabled: \(Soak.isLong)}}\n\(more)")
    }

    /// A rollout that a loaded machine does not stop.
    private static func rollout(_ name: String, _ spec: String) -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdRollout
        metadata: {name: \(name)}
        spec:
          stopWhen: {lasting: 5m, slowerBy: 30s}
        \(spec)
        """
    }

    @Test(
        "Clusters go from 3.4 to 3.5 in three waves under the verifier, while the controller is killed",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30) && Verifier.isInstalled, "an etcd or python3-h2 is missing"))
    func upgrade() async throws {
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        let names = (0..<Soak.rounds(3, long: 12)).map { "c\($0)" }
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new, "--upgrade-watch", "1s"]) {
            fixture, controller in
            for name in names { try await fixture.apply(Self.manifest(name, size: name == "c11" ? 3 : 1)) }
            var verifiers: [Verifier] = []
            for name in names {
                let cluster = try await fixture.waitForCluster(name, timeout: .seconds(300))
                guard Soak.isLong || name == "c1" else { continue }
                verifiers.append(try await Verifier(ClientAccess(endpoints: cluster.status.members.map(\.endpoint))))
            }
            let missing = try await fixture.call(["rollout", "start", "up", "--to", "3.5.99", "--dry-run"])
            #expect(missing.status == 3 && missing.output.contains("3.5.99 is not installed"), "\(missing)")
            let plan = try await fixture.call(["rollout", "start", "up", "--to", EtcdNumber.v3_5_30, "--dry-run"])
                .output
            #expect(
                plan.contains("\(EtcdNumber.v3_4) -> \(EtcdNumber.v3_5_30)") && plan.contains("no way back"), "\(plan)")
            #expect(try await fixture.records(EtcdRollout.self).isEmpty)

            let waves =
                "[{percent: 10, soak: 1s}, {percent: 50, atOnce: 2, soak: 1s}, {atOnce: 3, soak: 1s, approval: true}]"
            try await fixture.apply(Self.rollout("up", "  change: {version: \(EtcdNumber.v3_5_30)}\n  waves: \(waves)"))
            for wave in Soak.isLong ? [0, 1] : [1] {
                try await fixture.wait(for: EtcdRollout.self, "up", until: "begins a wave", timeout: .seconds(600)) {
                    $0.status.waves.dropFirst(wave).first?.startTime != nil
                }
                try await fixture.killAndStart(&controller)
            }
            let held = try await fixture.wait(
                for: EtcdRollout.self, "up", until: "needs an approval", timeout: .seconds(600)
            ) { $0.status.reason == "ApprovalNeeded" || $0.status.phase == .stopped }
            try #require(held.status.phase == .waiting, "\(held.status.message)")
            let old = try await fixture.records(EtcdCluster.self).filter { $0.spec.version == EtcdNumber.v3_4 }
            #expect(Set(old.map(\.displayName)) == Set(held.status.waves[2].clusters.map(\.name)) && !old.isEmpty)
            #expect(try await fixture.call(["report", "-o", "json"]).output.contains("FleetRolloutNeedsApproval"))
            try await fixture.succeed("rollout", "approve", "up")
            if Soak.isLong {
                try await fixture.wait(for: EtcdCluster.self, "c11", until: "is under way", timeout: .seconds(600)) {
                    $0.status.members.contains { $0.version == EtcdNumber.v3_5_30 }
                }
                try await fixture.killAndStart(&controller)
            }
            try await fixture.succeed("rollout", "status", "up", "--wait", timeout: .seconds(900))

            for cluster in try await fixture.records(EtcdCluster.self) {
                #expect(
                    cluster.status.members.allSatisfy { $0.settings?.version == EtcdNumber.v3_5_30 },
                    "\(cluster.displayName)")
                #expect(cluster.metadata.generation == 2, "\(cluster.displayName) is written once")
            }
            for verifier in verifiers {
                try await verifier.waitForProgress()
                try await verifier.pause()
                try await verifier.expectContent(lost: nil, mayBeCompacted: false)
            }
            let back = try await fixture.call(["rollout", "revert", "up", "--dry-run"])
            #expect(back.status == 3 && back.output.contains("cannot read the data"), "\(back)")
        }
    }

    @Test("A rollout has only the rights of its author, stops when a change fails, and can be undone")
    func rights() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(Self.manifest("one"))
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: Role
                metadata: {name: rollouts}
                spec: {rules: [{verbs: ["*"], resources: [etcdrollouts]}]}
                ---
                apiVersion: lodestone.dev/v1alpha1
                kind: RoleBinding
                metadata: {name: rita}
                spec: {role: rollouts, subjects: [{kind: User, name: rita}]}
                ---
                apiVersion: lodestone.dev/v1alpha1
                kind: RoleBinding
                metadata: {name: olga}
                spec: {role: operator, namespaces: [default], subjects: [{kind: User, name: olga}]}
                """)
            for user in ["olga", "rita"] {
                try await fixture.succeed("kubeconfig", "--user", user, "--token-name", user, "-o", fixture.file(user))
            }
            func run(as user: String, _ words: String...) async throws -> ControllerFixture.Output {
                try await fixture.call(words + ["--kubeconfig", fixture.file(user)])
            }
            try await fixture.waitForCluster("one")

            let everywhere = try await run(as: "olga", "rollout", "start", "x", "--patch", "repair: Manual", "-A")
            #expect(everywhere.status == 1 && everywhere.errors.contains("in all namespaces"), "\(everywhere)")
            let file = try await run(as: "olga", "rollout", "start", "x", "--patch", "args: {log-outputs: /tmp/x}")
            #expect(file.status == 1 && file.errors.contains("spec.args.log-outputs"), "\(file)")
            let blind = try await run(as: "rita", "rollout", "start", "x", "--patch", "repair: Manual")
            #expect(blind.status == 1 && blind.errors.contains("no cluster that you may read"), "\(blind)")
            try writeTextFile(fixture.file("standing.yaml"), Self.rollout("standing", "  paused: true"))
            let holding = try await run(as: "rita", "apply", "-f", fixture.file("standing.yaml"))
            #expect(holding.status == 1 && holding.errors.contains("the right to patch them"), "\(holding)")

            // The dry run of admission finds no fault in this flag, but etcd does not start with it.
            let spec = "  change: {patch: {args: {election-timeout: \"1\"}}}\n  waves: [{approval: true}]"
            try writeTextFile(fixture.file("bad.yaml"), Self.rollout("bad", spec))
            #expect(try await run(as: "olga", "apply", "-f", fixture.file("bad.yaml")).status == 0)
            try await fixture.wait(for: EtcdRollout.self, "bad", until: "waits") {
                $0.status.reason == "ApprovalNeeded"
            }
            let approval = try await run(as: "rita", "rollout", "approve", "bad")
            #expect(approval.status == 1 && approval.errors.contains("the right to patch them"), "\(approval)")
            let other = try await fixture.apply(Self.rollout("bad", spec.replacing("\"1\"", with: "\"2\"")))
            #expect(other.status == 1 && other.errors.contains("spec.change"), "\(other)")
            try await fixture.succeed("token", "revoke", "olga")
            try await fixture.succeed("rollout", "approve", "bad")
            try await fixture.succeed("apply", "-f", fixture.file("bad.yaml"))
            #expect(try await fixture.record(EtcdRollout.self, "bad")?.spec.approved == ["wave-1"])
            let orphan = try await fixture.wait(
                for: EtcdRollout.self, "bad", until: "has no author", timeout: .seconds(300)
            ) { $0.status.reason == "AuthorUnknown" }
            #expect(orphan.author?.user == "olga", "an approval lends no rights")
            #expect(try await fixture.record(EtcdCluster.self, "one")?.metadata.generation == 1)

            try await fixture.succeed("rollout", "resume", "bad", "--take-over")
            let stopped = try await fixture.call(["rollout", "status", "bad", "--wait"], .seconds(600))
            #expect(stopped.status == 1 && stopped.errors.contains("its change failed"), "\(stopped)")
            #expect(try await fixture.call(["report", "-o", "json"]).output.contains("FleetRolloutStopped"))
            #expect(try await fixture.succeed("describe", "er", "bad").contains("lodestone rollout revert bad"))
            try await fixture.succeed("rollout", "revert", "bad", "--wait", timeout: .seconds(600))
            #expect(try await fixture.record(EtcdCluster.self, "one")?.spec.args == [:])
        }
    }
}
