import Model
import TestSupport
import Testing

/// What Kubernetes does to a cluster.
struct PodFaults {
    let story: PodStory

    private var rig: PodRig { story.rig }

    /// An evicted Pod returns with another address, as the same member.
    func evictLeader() async throws {
        let (leader, ids) = (try await story.member(leading: true), try await story.ids)
        let before = try await story.pod(of: leader)
        try await rig.kubectl("drain", before.node, "--delete-emptydir-data", "--timeout=150s")
        try await waitForNewPod(of: leader, after: before)
        try await rig.kubectl("uncordon", before.node)
        #expect(try await story.ids == ids)
    }

    /// `kubectl drain` needs no `--force`, and the budgets hold it back as long as necessary.
    func drainAllNodes() async throws {
        let ids = try await story.ids
        try await story.verifier.waitForProgress()
        #expect(story.verifier.errors.isEmpty, "before the drain: \(story.verifier.errors.prefix(10))")
        try await story.keepingQuorum {
            for node in PodRig.nodes {
                try await rig.kubectl("drain", node, "--delete-emptydir-data", "--timeout=180s")
                #expect(try await rig.pods.values.allSatisfy { $0.node != node })
                try await rig.kubectl("uncordon", node)
            }
        }
        let record = try await story.settle()
        #expect(try await story.ids == ids)
        try await story.verifier.waitForProgress()
        #expect(story.verifier.errors.isEmpty, "\(story.verifier.errors.prefix(10))")
        // Each Pod has moved, so the leader has changed. Raft logs this message only for a handover.
        let log = try await story.controller.succeed("logs", "orders", record.status.leader, "--tail", "2000")
        #expect(log.contains("received MsgTimeoutNow"))
    }

    /// The claim is deleted, so its member gets a new one and is replaced.
    func loseClaim() async throws {
        let victim = try await story.member(leading: false)
        let name = RigPod.name(of: victim)
        try await story.keepingQuorum {
            try await rig.kubectl("delete", "pvc/\(name)", "pod/\(name)", "--wait=false")
            try await waitForReplacement(of: victim)
        }
    }

    /// The claim stays, and its files are gone.
    func loseFiles() async throws {
        let victim = try await story.member(leading: true)
        try await rig.destroy(victim)
        try await waitForReplacement(of: victim)
    }

    /// The member on a silent node is replaced in another Pod; its own Pod stays until the node has ended it.
    func silenceNode() async throws {
        try await story.patch(EtcdCluster.self, "orders", spec: ["placement": ["replaceAfter": "30s"]])
        let victim = try await story.member(leading: true)
        let (name, pod) = (RigPod.name(of: victim), try await story.pod(of: victim))
        let process = try #require(rig.processes[victim.name]?.first)
        try await rig.cause("silence/\(pod.node)")
        let record = try await waitForReplacement(of: victim)
        #expect(!record.status.members.contains { RigPod.name(of: $0) == name })
        #expect(try await rig.pods[name]?.uid == pod.uid)
        #expect(rig.processes[victim.name]?.contains(process) == true)
        try await story.verifier.waitForProgress()

        try await rig.cause("reconnect/\(pod.node)")
        try await eventually("only the claim of \(name) is left", timeout: .seconds(120)) {
            let (claim, pods) = (try await rig.objects("persistentvolumeclaims")[name], try await rig.pods)
            return pods[name] == nil && claim?[path: "metadata", "labels", "lodestone.dev/quarantined"] != nil
        }
        #expect(rig.processes.values.map(\.count) == [1, 1, 1])
        try await story.settle()
        #expect(try await story.ids == Set(record.status.members.map(\.id)))
    }

    /// The API server is down, and then another one answers with empty lists.
    func loseAPIServer() async throws {
        try await story.settle()
        let (before, processes, seen) = (try await identities, rig.processes, rig.requests.count)
        try await rig.cause("stop_api")
        try await waitForPool(isReady: false)
        try await story.verifier.waitForProgress()

        try await rig.cause("empty_api")
        try await eventually("the controller has tried to create the Pods again", timeout: .seconds(90)) {
            rig.log("empty-server.txt").contains(/POST \S+\/(pods|secrets|persistentvolumeclaims)\n/)
        }
        try await story.verifier.waitForProgress()
        try await story.cluster.settle()

        try await rig.cause("start_api")
        try await eventually("the controller watches the real server", timeout: .seconds(90)) {
            Set(rig.requests.dropFirst(seen).filter { $0.verb == "watch" }.map(\.resource)).count == 5
        }
        try await waitForPool(isReady: true)
        try await story.settle()
        #expect(!rig.log("empty-server.txt").contains(/DELETE|eviction/), "\(rig.log("empty-server.txt"))")
        #expect(!rig.requests.dropFirst(seen).contains { $0.verb == "delete" || $0.resource == "pods/eviction" })
        #expect(try await identities == before)
        #expect(rig.processes == processes)
    }

    /// A new controller finds everything as it should be, and then leaves the API server alone.
    func restartController(_ process: inout ChildProcess) async throws {
        try await story.settle()
        let (processes, seen) = (rig.processes, rig.requests.count)
        try await story.controller.killAndStart(&process)
        try await eventually("the controller watches again", timeout: .seconds(60)) {
            rig.requests.dropFirst(seen).count { $0.verb == "watch" && !$0.isComplete } >= 5
        }
        // Inspections and a backup pass over the cluster and its hosts.
        try await story.controller.succeed("inspect", "orders")
        try await story.controller.succeed("backup", "orders", "--wait")
        for _ in 0..<Soak.rounds(3, long: 60) { try await story.verifier.waitForProgress() }
        try await story.settle()
        let requests = rig.requests.dropFirst(seen)
        #expect(requests.filter(\.isWrite).isEmpty)
        let kinds = ["persistentvolumeclaims", "poddisruptionbudgets", "pods", "secrets", "services"]
        #expect(requests.filter { $0.verb == "watch" && !$0.isComplete }.map(\.resource).sorted() == kinds)
        #expect(requests.filter { $0.verb != "watch" }.map(\.resource).sorted() == kinds)
        #expect(rig.processes == processes)
    }

    /// The uids of all objects, which differ after a deletion.
    private var identities: [String] {
        get async throws {
            var all: [String] = []
            for kind in ["pods", "persistentvolumeclaims", "secrets", "services", "poddisruptionbudgets"] {
                all += try await rig.objects(kind).values.compactMap { $0[path: "metadata", "uid"]?.string }
            }
            return all.sorted()
        }
    }

    private func waitForPool(isReady: Bool) async throws {
        try await story.controller.wait(for: EtcdHostPool.self, "kubernetes", until: "has Ready=\(isReady)") {
            ($0.status.conditions[.ready]?.status == .true) == isReady
        }
    }

    private func waitForNewPod(of member: MemberStatus, after old: RigPod) async throws {
        let new = try await eventually("\(member.name) has a new Pod", timeout: .seconds(90)) {
            try await rig.pods[RigPod.name(of: member)].flatMap { $0.uid != old.uid && $0.isReady ? $0 : nil }
        }
        #expect(new.address != old.address && new.node != old.node)
        try await story.settle()
    }

    @discardableResult
    private func waitForReplacement(of victim: MemberStatus) async throws -> EtcdCluster {
        try await story.settle("has replaced \(victim.name)") { record in
            let members = record.status.members
            return members.count == 3 && members.allSatisfy { $0.isVoter && $0.id != victim.id }
        }
    }
}
