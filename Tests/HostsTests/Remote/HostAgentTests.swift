import Glibc
import Model
import Hosts
import TestSupport
import Testing
import Transport

/// A controller from which the machine was removed.
private struct Removal: HostRegistry {
    func hasRecord(of identity: HostIdentity) async -> Bool? { false }
}

@Suite("The agent of a machine", .timeLimit(.minutes(10)))
struct HostAgentTests {
    private let engine = HTTPEngine(name: "agent")

    /// Waits until a member runs with another process than `former`.
    private func newProcess(
        of member: MemberSpec, on host: any MemberHost, after former: Int32
    ) async throws -> Int32 {
        try await eventually("the member runs again", timeout: .seconds(30)) { () -> Int32? in
            guard case .running(let pid, _) = try await host.observe([member])[0].state, pid != former else {
                return nil
            }
            return pid
        }
    }

    /// Waits until a member serves, and so has data; it is "touched" as soon as its process exists.
    private func waitUntilHealthy(_ member: MemberSpec) async throws {
        let port = try #require(member.clientURL.split(separator: ":").last.flatMap { Int($0) })
        try await eventually("\(member.identity) is healthy", timeout: .seconds(30)) {
            try await LoopbackHTTP.get(port: port, path: "/health").body.contains(#""health":"true""#)
        }
    }

    /// Waits until the changes of a host arrive; those from before the connection are not sent.
    private func waitForChanges(
        of host: any MemberHost, in log: ChangeLog, besides member: MemberSpec
    ) async throws {
        // A member that lacks its data changes its state without getting a process.
        var probe = member
        (probe.identity.member, probe.mustHoldData) = ("probe", true)
        probe.initialCluster = [.init(name: "probe", url: member.peerURL)]
        try await eventually("the changes of the host arrive", timeout: .seconds(30)) {
            _ = try await host.ensureRunning(probe)
            try await host.stop(probe.identity, grace: .zero)
            return await !log.changes.isEmpty
        }
    }

    @Test("It adopts its members after its own restart, restarts them after a crash, and reports the change")
    func adoption() async throws {
        let machine = try RemoteMachine(engine)
        let host = try machine.connect()
        var found: (member: MemberSpec, pid: Int32)?
        try await machine.serving {
            let member = try await machine.member(on: host)
            guard case .running(let pid, _) = try await host.ensureRunning(member) else {
                throw TestSupportError("the member does not run")
            }
            try await eventually("the member has data") { try await !host.isUntouched(member.identity) }
            try await waitUntilHealthy(member)
            found = (member, pid)
        }
        let (member, pid) = try #require(found)
        #expect(kill(pid, 0) == 0, "a member outlives the agent")
        try await machine.serving {
            // No controller gives an order; the home of the member shows that it should run.
            let log = ChangeLog()
            async let _: Void = host.run()
            async let _: Void = log.follow(host.changes)
            try await eventually("the agent answers") { try await host.facts().members == 1 }
            try await waitForChanges(of: host, in: log, besides: member)
            #expect(try await host.isRunning(member.identity))
            kill(pid, SIGKILL)
            let next = try await newProcess(of: member, on: host, after: pid)
            _ = try await log.first("the crash is reported") { if case .backingOff = $0 { true } else { false } }
            try await host.stop(member.identity, grace: .seconds(5))
            #expect(kill(next, 0) == -1)
        }
    }

    @Test("It starts the members that should run after a restart of the machine, if no controller calls")
    func reboot() async throws {
        let machine = try RemoteMachine(engine)
        let host = try machine.connect()
        var members: [MemberSpec] = []
        try await machine.serving {
            for name in ["orders-0", "orders-1"] {
                let member = try await machine.member(name, on: host)
                guard case .running = try await host.ensureRunning(member) else {
                    throw TestSupportError("\(name) does not run")
                }
                try await eventually("\(name) has data") { try await !host.isUntouched(member.identity) }
                try await waitUntilHealthy(member)
                members.append(member)
            }
            // The controller wants the second one to stay stopped.
            try await host.stop(members[1].identity, grace: .seconds(5))
        }
        for pid in runningMembers(under: machine.options.root) { kill(pid, SIGKILL) }
        try await eventually("no member runs") { runningMembers(under: machine.options.root).isEmpty }
        // A machine that was removed while it was away starts none.
        let (notes, sink) = AsyncStream<HostAgent.Note>.makeStream()
        try await machine.serving(silence: .zero, registry: Removal(), notes: sink) {
            for await _ in notes { break }
            #expect(runningMembers(under: machine.options.root).isEmpty)
        }
        unlink("\(machine.options.root)/.last-order")
        try await machine.serving(silence: .zero) {
            try await eventually("the member runs again", timeout: .seconds(30)) {
                !runningMembers(under: machine.options.root).isEmpty
            }
            #expect(try await host.isRunning(members[0].identity))
            #expect(try await !host.isRunning(members[1].identity))
        }
    }
}
