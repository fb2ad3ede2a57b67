import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Hosts

@Suite("Members that fail", .timeLimit(.minutes(10)))
struct MemberFailureTests {
    /// Starts a member and waits for its exit.
    ///
    /// `isGivenUp` is true if the supervisor will not restart it.
    private func exit(
        of member: MemberFixture, _ supervisor: MemberSupervisor, _ log: ChangeLog
    ) async throws -> (exit: MemberExit, isGivenUp: Bool) {
        await supervisor.ensureRunning(member.spec)
        let state = try await log.first("the end of \(member.spec.identity) was reported") { $0.exit != nil }
        let exit = try #require(state.exit)
        print(exit)
        if case .exited = state { return (exit, true) }
        return (exit, false)
    }

    /// Creates a member with data that has run and was stopped.
    private func stopped(version: RealEtcd.Version = .v3_4) async throws -> MemberFixture {
        let member = try MemberFixture(version: version)
        let supervisor = MemberSupervisor()
        await supervisor.ensureRunning(member.spec)
        try await member.waitUntilHealthy()
        try await member.etcdctl("put", "key", "a-value-to-be-damaged")
        try await supervisor.stop(member.directory, grace: .zero, force: true)
        return member
    }

    @Test("A port in use is reported, and the start is retried", arguments: RealEtcd.availableVersions)
    func portTaken(version: RealEtcd.Version) async throws {
        let first = try MemberFixture(version: version)
        var second = try MemberFixture("m1", version: version)
        second.spec.clientURL = first.spec.clientURL
        try await withSupervisor { supervisor, log in
            await supervisor.ensureRunning(first.spec)
            try await first.waitUntilHealthy()
            let (exit, isGivenUp) = try await exit(of: second, supervisor, log)
            #expect(exit.reason == .portInUse)
            #expect(exit.evidence.contains { $0.contains("127.0.0.1:\(first.clientPort)") })
            #expect(!isGivenUp)
            try await supervisor.stop(first.directory, grace: .zero, force: true)
            _ = try await eventually("the second runs on the freed port", timeout: .seconds(20)) {
                try await LoopbackHTTP.get(port: first.clientPort, path: "/health").body.contains("true") ? true : nil
            }
            try await supervisor.stop(second.directory, grace: .zero, force: true)
        }
    }

    @Test("The delay before a restart doubles with consecutive failures")
    func backsOff() async throws {
        var member = try MemberFixture()
        let blocker = try MemberFixture("m1")
        member.spec.clientURL = blocker.spec.clientURL
        try await withSupervisor(backoff: RestartBackoff(initial: .milliseconds(50), limit: .seconds(5))) {
            supervisor, log in
            await supervisor.ensureRunning(blocker.spec)
            try await blocker.waitUntilHealthy()
            await supervisor.ensureRunning(member.spec)
            _ = try await log.first("four failures") {
                if case .backingOff(_, 4, _) = $0 { true } else { false }
            }
            let waits = await log.changes.compactMap { change -> Duration? in
                guard case .backingOff(let until, _, let last) = change.change.state else { return nil }
                return until - last.at
            }
            for (index, wait) in waits.enumerated() {
                let shortest = Duration.milliseconds(50) * (1 << index)
                #expect(wait >= shortest && wait <= shortest * 1.21)
            }
            let failures = await supervisor.ensureRunning(member.spec)
            #expect(!failures.isRunning || failures.pid != nil)
            for one in [member, blocker] { try await supervisor.stop(one.directory, grace: .zero, force: true) }
        }
    }

    @Test("A damaged database or log is reported, and the member is not restarted")
    func corrupt() async throws {
        for (offset, reason) in [(0, ExitReason.databaseCorrupt), (8_192, .databaseCorrupt), (nil, .logCorrupt)] {
            let member = try await stopped()
            let files = "\(member.directory.dataPath)/member"
            if let offset {
                let descriptor = open("\(files)/snap/db", O_WRONLY)
                // Which pages are in use depends on the commits before the stop, so all of them are damaged.
                var noise = [UInt8](repeating: 0xa5, count: 65_536)
                #expect(pwrite(descriptor, &noise, noise.count, off_t(offset)) == noise.count)
                close(descriptor)
            } else {
                // The places of the records vary with the IDs, and etcd cuts the log at a damaged length.
                #expect(try damage("\(files)/wal/0000000000000000-0000000000000000.wal", at: "peerURLs") > 0)
            }
            try await withSupervisor { supervisor, log in
                let (exit, isGivenUp) = try await exit(of: member, supervisor, log)
                #expect(exit.reason == reason)
                #expect(isGivenUp)
                guard case .exited = await supervisor.ensureRunning(member.spec) else {
                    Issue.record("started again")
                    return
                }
            }
        }
    }

    @Test("A member that lost its data or its log is not started")
    func dataLost() async throws {
        let member = try await stopped()
        for victim in ["member/wal", "member"] {
            try LocalFiles.removeTree("\(member.directory.dataPath)/\(victim)")
            let supervisor = MemberSupervisor()
            #expect(
                await supervisor.ensureRunning(member.spec)
                    == .blocked(.dataLost(directory: member.directory.path, member: member.spec.identity)))
            #expect(member.pids.isEmpty)
        }
    }

    @Test(
        "A full disk is reported at the start and while serving; the member restarts when there is free space",
        .enabled(if: SmallDisk.isPossible, "run as root, to mount"))
    func diskFull() async throws {
        let root = try TemporaryDirectory("full")
        let disk = root.file("disk")
        mkdir(disk, 0o700)
        let mounted = try await ChildProcess.run("/usr/bin/mount", ["-t", "tmpfs", "-o", "size=140m", "tmpfs", disk])
        try #require(mounted.status == 0, "\(mounted.errors)")
        do {
            let member = try MemberFixture(root: root, home: "\(disk)/m0")
            let ballast = "\(disk)/ballast"
            try await withSupervisor { supervisor, log in
                try await ChildProcess.run("/usr/bin/fallocate", ["-l", "20M", ballast])
                guard case .blocked(.insufficientSpace) = await supervisor.ensureRunning(member.spec) else {
                    Issue.record("started without room")
                    return
                }
                unlink(ballast)
                await supervisor.ensureRunning(member.spec)
                try await member.waitUntilHealthy()
                try await ChildProcess.run("/usr/bin/dd", ["if=/dev/zero", "of=\(ballast)", "bs=64k"])
                let value = String(repeating: "x", count: 120_000)
                let writer = "for i in $(seq 40); do etcdctl put k$i \(value) || exit 0; done"
                _ = try await ChildProcess.run(
                    "/bin/sh",
                    ["-c", writer.replacing("etcdctl", with: "etcdctl --endpoints \(member.spec.clientURL)")],
                    environment: [
                        "ETCDCTL_API": "3", "ETCDCTL_COMMAND_TIMEOUT": "20s", "ETCDCTL_DIAL_TIMEOUT": "20s",
                        "PATH": "/usr/bin:/bin",
                    ])
                let state = try await log.first("the disk is full") { $0.exit != nil }
                #expect(state.exit?.reason == .diskFull)
                unlink(ballast)
                try await member.waitUntilHealthy()
                try await supervisor.stop(member.directory, grace: .zero, force: true)
            }
            try await ChildProcess.run("/usr/bin/umount", [disk])
        } catch {
            endMembers(under: disk)
            _ = try? await ChildProcess.run("/usr/bin/umount", ["-l", disk])  // Only the first error is reported.
            throw error
        }
    }

    @Test("A member with an unknown flag is not restarted until its spec changes")
    func badFlag() async throws {
        var member = try MemberFixture()
        member.spec.extraArguments = ["no-such-flag": "1"]
        try await withSupervisor { supervisor, log in
            let (exit, isGivenUp) = try await exit(of: member, supervisor, log)
            #expect(exit.reason == .invalidFlag && exit.status == .code(2))
            #expect(isGivenUp)
            member.spec.extraArguments = [:]
            await supervisor.ensureRunning(member.spec)
            try await member.waitUntilHealthy()
            try await supervisor.stop(member.directory, grace: .zero, force: true)
        }
    }

    @Test("A flag that is corrected before etcd has rejected it does not keep the member down")
    func flagCorrectedEarly() async throws {
        let member = try MemberFixture()
        var wrong = member.spec
        wrong.extraArguments = ["no-such-flag": "1"]
        try await withSupervisor { [wrong] supervisor, _ in
            await supervisor.ensureRunning(wrong)
            #expect(await supervisor.ensureRunning(member.spec).isRunning)
            try await member.waitUntilHealthy()
            try await supervisor.stop(member.directory, grace: .zero, force: true)
        }
    }

    @Test("A member that was removed from the cluster is reported as removed and not restarted")
    func removed() async throws {
        let root = try TemporaryDirectory("removed")
        var (first, second) = (try MemberFixture(root: root), try MemberFixture("m1", root: root))
        first.spec.initialCluster += second.spec.initialCluster
        second.spec.initialCluster = first.spec.initialCluster
        try await withSupervisor { supervisor, log in
            await supervisor.ensureRunning(first.spec)
            await supervisor.ensureRunning(second.spec)
            try await first.waitUntilHealthy()
            let list = try await first.etcdctl("member", "list")
            let id = try #require(list.split(separator: "\n").first { $0.contains(" m1,") }?.prefix { $0 != "," })
            // etcd rejects the removal until the members have been connected for five seconds.
            try await eventually("the member is removed", timeout: .seconds(30), poll: .milliseconds(200)) {
                try await first.etcdctl("member", "remove", String(id)).contains("removed from cluster")
            }
            let state = try await log.first("the removed member has ended") { $0.exit != nil }
            #expect(state.exit?.reason == .removedFromCluster)
            #expect(state.exit?.status == .code(0))
            guard case .exited = state else {
                Issue.record("started again: \(state)")
                return
            }
            #expect(await supervisor.ensureRunning(second.spec) == state)
            try await supervisor.stop(first.directory, grace: .zero, force: true)
        }
    }

    @Test("A process that ignores SIGTERM is reported as running, and killed only with force")
    func stubborn() async throws {
        var member = try MemberFixture()
        member.spec.binary = member.root.file("etcd")
        try writeTextFile(member.spec.binary, "#!/bin/sh\ntrap '' TERM\nexec sleep 60\n", mode: 0o755)
        let supervisor = MemberSupervisor()
        let pid = try #require(await supervisor.ensureRunning(member.spec).pid)
        try await eventually("the signal is ignored") {
            readTextFile("/proc/\(pid)/cmdline")?.hasPrefix("sleep") == true
        }
        await #expect(
            throws: NodeError.stillRunning(directory: member.directory.path, pid: pid, after: .milliseconds(200))
        ) {
            try await supervisor.stop(member.directory, grace: .milliseconds(200), force: false)
        }
        #expect(await supervisor.observe(member.directory).state == .stopping(pid: pid))
        #expect(await supervisor.ensureRunning(member.spec) == .stopping(pid: pid))
        try await supervisor.stop(member.directory, grace: .milliseconds(50), force: true)
        #expect(await supervisor.observe(member.directory).state == .stopped)
        #expect(kill(pid, 0) == -1)
    }

    @Test("A suspended member (SIGSTOP) is stopped")
    func frozen() async throws {
        let member = try MemberFixture()
        let supervisor = MemberSupervisor()
        let pid = try #require(await supervisor.ensureRunning(member.spec).pid)
        try await member.waitUntilHealthy()
        suspend(pid)
        try await supervisor.stop(member.directory, force: false)
        #expect(member.pids.isEmpty)
    }

    @Test(
        "An older etcd version on the data of a newer one is reported as a downgrade",
        .enabled(if: RealEtcd.isAvailable(.v3_5), "an etcd is missing"))
    func downgrade() async throws {
        var member = try await stopped(version: .v3_5)
        member.spec.binary = "\(try #require(RealEtcd.Version.v3_4.directory))/etcd"
        try await withSupervisor { supervisor, log in
            let (exit, isGivenUp) = try await exit(of: member, supervisor, log)
            #expect(exit.reason == .invalidDowngrade)
            #expect(isGivenUp)
        }
    }

    @Test(
        "A missing or invalid binary is reported with its path",
        arguments: ["/nowhere/etcd", "/etc/passwd", "/usr/bin"])
    func binaryMissing(path: String) async throws {
        var member = try MemberFixture()
        member.spec.binary = path
        #expect(
            await MemberSupervisor().ensureRunning(member.spec)
                == .blocked(.binaryNotExecutable(member: "m0 of team/orders", path: path)))
    }

    @Test("A home of another incarnation is rejected, and no process is started")
    func foreign() async throws {
        var member = try await stopped()
        member.spec.identity.incarnation = "inc-2"
        guard case .blocked(.foreignData) = await MemberSupervisor().ensureRunning(member.spec) else {
            Issue.record("not refused")
            return
        }
        #expect(member.pids.isEmpty)
    }
}

extension MemberState {
    /// The last exit in the state.
    var exit: MemberExit? {
        switch self {
        case .exited(let exit), .backingOff(_, _, let exit): exit
        default: nil
        }
    }
}
