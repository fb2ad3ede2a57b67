import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Hosts

/// Limits of members, with a directory that stands in for the tree of cgroups.
@Suite(.timeLimit(.minutes(5)))
struct ControlGroupsTests {
    private static let service = "/system.slice/lodestone.service"

    /// Creates the files that the kernel and systemd give a service.
    private func tree(in root: TemporaryDirectory, controllers: String = "cpu memory pids") throws -> String {
        let mount = root.file("cgroup")
        try File.makeDirectory(mount + Self.service)
        try writeTextFile("\(mount)/cgroup.controllers", "cpuset cpu io memory pids\n")
        for (name, text) in ["controllers": controllers, "subtree_control": "", "procs": "4711"] {
            try writeTextFile("\(mount)\(Self.service)/cgroup.\(name)", text + "\n")
        }
        return mount
    }

    @Test(
        "Without a delegation to this very process, nothing is written",
        arguments: ["NotAService", "CgroupV1", "NotDelegated", "ControllerMissing"])
    func withoutDelegation(reason: String) throws {
        let root = try TemporaryDirectory("cgroup", holdsMembers: false)
        let mount = try tree(in: root, controllers: reason == "ControllerMissing" ? "cpuset memory" : "cpu memory")
        if reason == "CgroupV1" { unlink("\(mount)/cgroup.controllers") }
        let groups = ControlGroups(
            membership: "1:name=systemd:/\n0::\(Self.service)\n", mount: mount, isMainProcess: reason != "NotAService"
        ) { _ in reason != "NotDelegated" }
        let member = MemberIdentity(cluster: "a/b", clusterUID: "u", incarnation: "i", member: "m")
        let status = groups.enforce(ClusterResources(cpu: nil, memory: .gibibytes(1)), on: 1, of: member)
        #expect(!status.enforced && status.reason == reason && status.memory == nil)
        #expect(try File.names(in: mount + Self.service)?.count == 3)
        #expect(readTextFile("\(mount)\(Self.service)/cgroup.subtree_control") == "\n")
        #expect(ControlGroups.ofThisService.obstacle != nil, "a test is no service")
    }

    @Test("A member gets its limits, a higher one at once, and them again from the next service; a kill is named")
    func life() async throws {
        var member = try MemberFixture()
        let mount = try tree(in: member.root)
        let groups = ControlGroups(membership: "0::\(Self.service)\n", mount: mount, isMainProcess: true) { _ in true }
        let (service, group) = (mount + Self.service, "\(mount)\(Self.service)/member-inc-1-m0")
        member.spec.resources = ClusterResources(cpu: CPUCount("1500m"), memory: .mebibytes(1000))
        let first = MemberSupervisor(groups: groups)
        await first.ensureRunning(member.spec)
        try await member.waitUntilHealthy()
        let pid = try #require(member.pids.first)
        let variables = readTextFile("/proc/\(pid)/environ")?.split(separator: "\0") ?? []
        #expect(variables.contains("GOMAXPROCS=2") && variables.contains("GOMEMLIMIT=\(800 << 20)"), "\(variables)")
        #expect(readTextFile("\(service)/service/cgroup.procs") == "4711")
        #expect(readTextFile("\(service)/cgroup.subtree_control") == "+cpu +memory")
        #expect(
            readTextFile("\(group)/cgroup.procs") == "\(pid)" && readTextFile("\(group)/cpu.max") == "150000 100000")
        for (wanted, enforced) in [(500, 1000), (2000, 2000), (1000, 2000)] {
            member.spec.resources?.memory = .mebibytes(Int64(wanted))
            await first.ensureRunning(member.spec)
            #expect(readTextFile("\(group)/memory.max") == "\(enforced << 20)")
        }
        await first.leaveAlone(member.spec)

        // systemd has disabled the controllers for the next start, and the group has a kill from long ago.
        unlink("\(group)/memory.max")
        try writeTextFile("\(group)/memory.events", "max 5\noom 1\noom_kill 1\n")
        let second = MemberSupervisor(backoff: RestartBackoff(initial: .seconds(600)), groups: groups)
        await second.ensureRunning(member.spec)
        let adopted = await second.observe(member.directory)
        #expect(
            member.pids == [pid] && adopted.limits == member.spec.resources && adopted.enforcement?.enforced == true)
        #expect(readTextFile("\(group)/memory.max") == "\(1000 << 20)")

        let kills: [(events: String, reason: ExitReason, count: Int64, limit: ByteCount?)] = [
            ("oom 2\noom_kill 2\n", .memoryLimit, 1, .mebibytes(1000)),
            ("oom 2\noom_kill 2\n", .killed, 1, .mebibytes(1000)), ("oom 2\noom_kill 3\n", .outOfMemory, 2, nil),
        ]
        for expected in kills {
            guard case .running(let pid, _) = await second.ensureRunning(member.spec) else {
                throw TestSupportError("the member does not run")
            }
            try writeTextFile("\(group)/memory.events", expected.events)
            kill(pid, SIGKILL)
            let exit = try await eventually("the end is seen", timeout: .seconds(60)) { () -> MemberExit? in
                guard case .backingOff(_, _, let exit) = await second.observe(member.directory).state else {
                    return nil
                }
                return exit
            }
            let note = MemoryKillNote.read(member.directory)
            #expect(exit.reason == expected.reason && note?.count == expected.count && note?.limit == expected.limit)
            try await second.stop(member.directory, force: true)
        }
    }
}
