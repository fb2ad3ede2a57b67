package import Diagnosis
import Glibc
import Inspectors
import Model
package import NodeReading
import Synchronization
import System
import Threads

/// The service of systemd that runs a member: keeps it stopped during a repair, and starts its dependants again.
package final class MemberService: Sendable {
    private let unit: String
    private let machine: NodeFiles
    private let systemd: Systemd
    private let systemctl: Systemctl
    private let note: @Sendable (String) throws -> Void
    private let startBlock: Mutex<StartBlock?> = Mutex(nil)
    /// The dependants that did not start again.
    private let failures: Mutex<[String]> = Mutex([])

    /// How long the end of a repair waits for the dependants.
    private static let startTimeout: Duration = .seconds(30)
    private static let stopAttempts: Int = 5
    private static let stopRetryTime: Duration = .seconds(120)
    /// How long etcd may take to end after SIGTERM.
    private static let graceSeconds: Int = 20

    package init(
        _ unit: String, on machine: NodeFiles, environment: [String: String],
        note: @escaping @Sendable (String) throws -> Void
    ) {
        self.unit = unit
        self.machine = machine
        systemd = Systemd(environment: environment)
        systemctl = Systemctl(environment: environment)
        self.note = note
    }

    private var interrupted: InterruptedUnitFile { InterruptedUnitFile(of: unit, on: machine) }
    /// Whether systemd runs this machine, by the test of sd_booted(3).
    private var isManaged: Bool { File.isDirectory(machine.path("/run/systemd/system")) }

    /// Asks systemd which units depend on etcd.
    package func dependants() async throws -> DependentUnits {
        guard isManaged else { return DependentUnits(of: unit) }
        var units: DependentUnits = DependentUnits(of: unit, interrupted: try interrupted.read())
        while let name = units.unread.first {
            units.states[name] = try await BlockingTask.run { [systemd] in try UnitState(reading: name, from: systemd) }
        }
        return units
    }

    /// Runs `work` while systemd refuses to start the service; only root can make it refuse.
    package func whileBlocked(_ work: () async throws -> Void) async throws {
        guard geteuid() == 0 else { return try await work() }
        do {
            try await block()
            try await work()
        } catch {
            await unblock()
            throw error
        }
        await unblock()
    }

    /// Runs work that may stop etcd; afterwards no block is left, and the dependants run again if etcd does.
    func resuming(after work: () async throws -> Void) async throws {
        do {
            try await work()
        } catch {
            await unblock()
            // The failure of the work is the one to report. A task of its own also runs after a cancellation.
            _ = await Task { try self.interrupted.write(try await self.startDependants().unsettled) }.result
            throw error
        }
        await unblock()
        try await awaitStart(of: try await startDependants())
    }

    /// Fails if a dependant has not started again.
    package func requireDependants() throws(NodeFailure) {
        let names: [String] = failures.withLock { $0 }
        guard !names.isEmpty else { return }
        let status: ShellCommand = "systemctl status \(names)"
        throw NodeFailure("etcd runs, but \(names.listed) did not start again; run \(status) for the cause")
    }

    /// Notes the dependants before etcd ends, so that the next run finds them if this one is killed.
    @discardableResult
    func noteDependants() async throws -> [String] {
        let names: [String] = try await dependants().toNote
        try interrupted.write(names.map { InterruptedUnit($0, lastStart: nil) })
        return names
    }

    /// Stops the service, and blocks its starts until `start`.
    func stop() async throws {
        try await block()
        guard try !EtcdUnit(files: machine, name: unit).paths().isEmpty else { return }
        let names: [String] = try await noteDependants()
        let killer: Task<Void, any Error> = Task { try await self.killWhenStuck() }
        defer { killer.cancel() }
        let end: ContinuousClock.Instant = .now + Self.stopRetryTime
        for attempt in 1...Self.stopAttempts {
            // A start that another unit requests cancels the job of the stop, although it then fails.
            do {
                try await systemctl.run("stop", unit)
                break
            } catch  where attempt < Self.stopAttempts && .now < end && !Task.isCancelled {
                continue
            }
        }
        let stopped: DependentUnits = try await dependants()
        try interrupted.write(names.map { InterruptedUnit($0, lastStart: stopped.states[$0]?.lastStart) })
    }

    /// Starts the service, and does not wait for it.
    func start() async throws {
        startBlock.withLock { $0 = nil }
        try await systemctl.run("daemon-reload")
        for name in try await dependants().dueBeforeEtcd { try await startAgain(name) }
        // A unit may have no failure, and no section [Install].
        try? await systemctl.run("reset-failed", unit)
        try? await systemctl.run("enable", unit)
        // Without a quorum, etcd never reports that it has started.
        try await systemctl.run("start", "--no-block", unit)
    }

    /// Without a quorum, etcd may never end after SIGTERM; systemd waits 90 seconds, or forever with `TimeoutSec=0`.
    private func killWhenStuck() async throws {
        var waited: Int = 0
        while waited < Self.graceSeconds {
            try await Task.sleep(for: .seconds(1))
            let state: String? = try await BlockingTask.run { [systemd, unit] in
                try systemd.properties(["SubState"], of: unit)["SubState"]
            }
            waited = state == "stop-sigterm" ? waited + 1 : 0
        }
        try Task.checkCancellation()
        try note("etcd does not end after SIGTERM; killing it, which loses no acknowledged write")
        try await systemctl.run("kill", "--signal=KILL", unit)
    }

    private func block() async throws {
        guard isManaged else { return }
        if startBlock.withLock({ $0 == nil }) {
            let raised: StartBlock = try StartBlock(of: unit, on: machine)
            startBlock.withLock { $0 = raised }
        }
        try await systemctl.run("daemon-reload")
    }

    /// Also removes the drop-in of a killed command.
    private func unblock() async {
        guard File.exists(StartBlock.file(of: unit, on: machine)) else { return }
        if startBlock.withLock({ $0 == nil }) { _ = try? StartBlock(of: unit, on: machine) }
        startBlock.withLock { $0 = nil }
        // The block has ended with its file, so a failure leaves only a warning in `systemctl status`.
        _ = await Task { [systemctl] in try await systemctl.run("daemon-reload") }.result
    }

    /// Returns the units as they were before their start.
    private func startDependants() async throws -> DependentUnits {
        guard try !interrupted.read().isEmpty else { return DependentUnits(of: unit) }
        let units: DependentUnits = try await dependants()
        for name in units.owed where !units.due.contains(name) {
            try note("\(name) stays stopped until this command starts etcd again")
        }
        for name in units.due { try await startAgain(name) }
        return units
    }

    /// `awaitStart` finds a unit that did not start.
    private func startAgain(_ name: String) async throws {
        try note("starting \(name) again")
        try? await systemctl.run("reset-failed", name)
        try? await systemctl.run("start", "--no-block", name)
    }

    /// The note stays until etcd has started, because the jobs of its dependants end if it fails.
    private func awaitStart(of before: DependentUnits) async throws {
        guard before.etcd.isWanted else { return }
        let end: ContinuousClock.Instant = .now + Self.startTimeout
        while true {
            let units: DependentUnits = try await dependants()
            let starting: [String] = before.due.filter { units.states[$0]?.activity == .starting }
            if starting.isEmpty || units.etcd != .running || .now > end {
                for name in starting { try note("\(name) is still starting") }
                guard units.etcd == .running else { return }
                failures.withLock { $0 += before.failures(in: units) }
                return try interrupted.write([])
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }
}
