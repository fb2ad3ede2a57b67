import Glibc
import Model
import TestSupport
import Testing

@testable import Hosts

@Suite("Members as processes", .timeLimit(.minutes(10)))
struct MemberSupervisorTests {
    @Test("A member starts with exact arguments in its own session, without inherited descriptors and variables")
    func startsClean() async throws {
        let member = try MemberFixture()
        // The child process must not inherit this variable and this descriptor.
        setenv("ETCD_SNAPSHOT_COUNT", "7", 1)
        defer { unsetenv("ETCD_SNAPSHOT_COUNT") }
        let leak = open(member.root.file("leak"), O_RDWR | O_CREAT, 0o600)
        defer { close(leak) }
        try await withSupervisor { supervisor, _ in
            let asked = ContinuousClock.now
            let pid = try #require(await supervisor.ensureRunning(member.spec).pid)
            let started = ContinuousClock.now
            try await member.waitUntilHealthy()
            print("Started in \(asked.duration(to: started)), healthy \(started.duration(to: .now)) later.")
            let command = (readTextFile("/proc/\(pid)/cmdline") ?? "").split(separator: "\0").map(String.init)
            #expect(command == [member.spec.binary] + (try member.spec.arguments()))
            let environment = (readTextFile("/proc/\(pid)/environ") ?? "").split(separator: "\0")
            #expect(
                !environment.isEmpty && environment.allSatisfy { $0.hasPrefix("PATH=") || $0 == "LODESTONE_MANAGED=1" })
            #expect(getsid(pid) == pid)
            #expect(getpgid(pid) == pid)
            let open = directoryEntries("/proc/\(pid)/fd").map { linkTarget("/proc/\(pid)/fd/\($0)") }
            #expect(open.contains { $0.hasSuffix("member/snap/db") })
            #expect(!open.contains { $0.hasSuffix("/leak") || $0.hasSuffix("/lock") })
            #expect(await supervisor.observe(member.directory).runs(as: member.spec))

            try await supervisor.stop(member.directory, force: false)
            #expect(member.pids.isEmpty)
            #expect(await supervisor.observe(member.directory).state == .stopped)
        }
    }

    @Test("A process that starts while the stop of the former one returns stays supervised")
    func startDuringStop() async throws {
        let member = try MemberFixture()
        try await withSupervisor { supervisor, _ in
            let (spec, deadline) = (member.spec, ContinuousClock.now + .seconds(60))
            let first = try #require(await supervisor.ensureRunning(spec).pid)
            try await member.waitUntilHealthy()
            async let stop: Void = supervisor.stop(spec.directory, force: true)
            var next = first
            while next == first, .now < deadline { next = await supervisor.ensureRunning(spec).pid ?? first }
            try await stop
            #expect(await supervisor.members[spec.directory]?.state.pid == next)
            #expect(member.pids == [next])
            try await supervisor.stop(spec.directory, grace: .zero, force: true)
        }
    }

    @Test("A killed member is detected and restarted with its data")
    func restarts() async throws {
        let member = try MemberFixture()
        try await withSupervisor { supervisor, log in
            let first = try #require(await supervisor.ensureRunning(member.spec).pid)
            try await member.waitUntilHealthy()
            try await member.etcdctl("put", "k", "kept")
            #expect(await supervisor.ensureRunning(member.spec).pid == first)

            let killedAt = ContinuousClock.now
            kill(first, SIGKILL)
            let state = try await log.first("the exit was reported") {
                if case .backingOff = $0 { true } else { false }
            }
            let received = try #require(await log.changes.first { $0.change.state == state }?.received)
            print("Detected after \(killedAt.duration(to: received)).")
            if Soak.isLong { #expect(killedAt.duration(to: received) < .seconds(15)) }
            guard case .backingOff(_, let failures, let last) = state else { throw TestSupportError("It is \(state).") }
            #expect(failures == 1)
            #expect(last.status == .signal(SIGKILL))
            #expect(last.reason == .killed)

            _ = try await log.first("it was started again") { $0.pid != nil && $0.pid != first }
            try await member.waitUntilHealthy()
            #expect(try await member.etcdctl("get", "k", "--print-value-only") == "kept\n")
            #expect(member.pids.count == 1)
            try await supervisor.stop(member.directory, grace: .zero, force: true)
        }
    }

    @Test("Two supervisors of one directory share one process, and the adopting one detects its end")
    func adopts() async throws {
        let member = try MemberFixture()
        try await withSupervisor { owner, _ in
            let pid = try #require(await owner.ensureRunning(member.spec).pid)
            try await withSupervisor { other, log in
                #expect(await other.observe(member.directory).state.pid == pid)
                #expect(await other.ensureRunning(member.spec).pid == pid)
                #expect(member.pids == [pid])
                // Without the process note, the process is found in /proc.
                unlink("\(member.directory.path)/process")
                let third = MemberSupervisor()
                #expect(await third.ensureRunning(member.spec).pid == pid)

                try await owner.stop(member.directory, grace: .zero, force: true)
                _ = try await log.first("the adopting supervisor detected the exit") {
                    if case .backingOff = $0 { true } else { false }
                }
                try await other.stop(member.directory, grace: .zero, force: true)
            }
        }
        #expect(member.pids.isEmpty)
    }

    @Test("After kill -9 of the controller a member continues to serve, and is adopted without a restart")
    func outlives() async throws {
        let member = try MemberFixture()
        await #expect(processExitsWith: .signal(SIGKILL)) {
            [home = member.directory.path as String, client = member.clientPort as Int, peer = member.peerPort as Int]
            in
            let spec = try MemberFixture.spec(home: home, clientPort: client, peerPort: peer)
            let supervisor = MemberSupervisor()
            guard case .running = await supervisor.ensureRunning(spec) else { exit(1) }
            kill(getpid(), SIGKILL)
        }
        let pid = try #require(member.pids.first)
        try await member.waitUntilHealthy()
        try await member.etcdctl("put", "k", "v")
        let supervisor = MemberSupervisor()
        #expect(await supervisor.ensureRunning(member.spec).pid == pid)
        #expect(member.pids == [pid])
        try await supervisor.stop(member.directory, force: true)
        #expect(member.pids.isEmpty)
    }

    @Test("If the controller is killed during a start, at most one process exists, before and after the next start")
    func killedWhileStarting() async throws {
        for _ in 0..<12 {
            let member = try MemberFixture()
            await #expect(processExitsWith: .signal(SIGKILL)) {
                [
                    home = member.directory.path as String, client = member.clientPort as Int,
                    peer = member.peerPort as Int, delay = TestSeed.draw(0..<12_000) as UInt32
                ] in
                let spec = try MemberFixture.spec(home: home, clientPort: client, peerPort: peer)
                async let _: MemberState = MemberSupervisor().ensureRunning(spec)
                usleep(delay)
                kill(getpid(), SIGKILL)
            }
            // No controller starts as fast as this test continues: a new process may not have become etcd yet.
            try await eventually("no process is being started") { !Self.isStarting(member) }
            let left = member.pids
            #expect(left.count <= 1)
            let supervisor = MemberSupervisor()
            let state = await supervisor.ensureRunning(member.spec)
            let pid = try #require(state.pid, "\(state)")
            #expect(left.isEmpty || left == [pid])
            try await member.waitUntilHealthy()
            #expect(member.pids == [pid])
            try await supervisor.stop(member.directory, grace: .zero, force: true)
        }
    }

    /// Whether a process has not executed etcd yet: it first holds the lock, and then works in the home.
    private static func isStarting(_ member: MemberFixture) -> Bool {
        var home = stat()
        guard access(member.directory.lockPath, F_OK) == 0, stat(member.directory.path, &home) == 0 else {
            return false
        }
        guard (try? StartLock(member.directory)) != nil else { return true }
        return ProcessTable.processes { !ProcessTable.uses(member.directory, $0) }.contains { process in
            var place = stat()
            return stat("/proc/\(process.pid)/cwd", &place) == 0 && place.st_ino == home.st_ino
                && place.st_dev == home.st_dev
        }
    }
}

extension MemberState {
    /// The process ID while a process exists.
    var pid: Int32? {
        switch self {
        case .running(let pid, _), .stopping(let pid): pid
        default: nil
        }
    }
}

func linkTarget(_ path: String) -> String {
    var buffer = [CChar](repeating: 0, count: 4_096)
    let count = readlink(path, &buffer, buffer.count)
    return String(decoding: buffer[..<max(0, count)].map(UInt8.init(bitPattern:)), as: UTF8.self)
}
