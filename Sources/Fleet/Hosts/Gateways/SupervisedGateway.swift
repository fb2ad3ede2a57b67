import Glibc
package import Model
import System
import Threads

/// The processes of one instance of a gateway: starts, asks, replaces and ends them.
///
/// `GatewaySupervisor` lets only one caller at a time change them. The actor has no thread of its own, so everything
/// that blocks is a `BlockingTask`.
actor SupervisedGateway {
    /// How long a process may take to start, or to answer beyond the patience of an order.
    private static let patience: Duration = .seconds(20)
    /// How long a process may be silent before it is killed.
    private static let silenceLimit: Duration = .seconds(60)
    /// How long a process may finish its calls.
    private static let grace: Duration = .seconds(15)
    private static let backoff: RestartBackoff = RestartBackoff(limit: .seconds(10))

    let directory: GatewayDirectory
    private let program: String
    /// The process that answered last.
    private var process: ProcessHandle?
    private var accepted: GatewayConfiguration?
    private var children: [Int32] = []
    private var silentSince: ContinuousClock.Instant?
    private var starts: (failures: Int, last: ContinuousClock.Instant) = (0, .now - .seconds(3600))

    init(_ directory: GatewayDirectory, program: String) { (self.directory, self.program) = (directory, program) }

    /// Whether the process that answered last has ended, and the next one may start.
    var isDue: Bool {
        children.removeAll { waitpid($0, nil, WNOHANG) != 0 }
        return process?.hasEnded != false && mayStart
    }

    private var mayStart: Bool { .now >= starts.last + Self.backoff.delay(failures: starts.failures, chance: 0) }

    /// Gives an order to the process that runs; a cancelled task stops waiting for the answer.
    func ask(_ order: GatewayOrder) async throws -> GatewayReport {
        try await exchange(order, isCancellable: true).report
    }

    /// Starts a process unless one runs, and gives it the configuration.
    func run(_ wanted: GatewayConfiguration) async throws -> GatewayReport {
        var answer = try await probe()
        if answer == nil || accepted == nil || accepted?.port != wanted.port || accepted?.address != wanted.address {
            answer = try await prepare(wanted, running: answer)
        }
        var report = if let answer { await current(answer).report } else { try await start().report }
        guard accepted != wanted else { return report }
        var order = GatewayOrder(.configure)
        order.configuration = wanted
        // Without an answer, it is unknown which configuration the process has.
        accepted = nil
        report = try await ask(order)
        if report.refusal.isEmpty { accepted = wanted }
        return report
    }

    /// Starts a process from the stored configuration, unless one runs.
    func restart() async throws {
        if try await probe() == nil { _ = try await start() }
    }

    /// Ends all processes of the instance, after they have finished their calls.
    func stop() async throws {
        try await end(signal: SIGTERM)
        (process, accepted) = (nil, nil)
    }

    // MARK: Starting

    /// Stores what a process needs to start, and ends one that listens elsewhere.
    ///
    /// The rest of a stored configuration stays: it may know of a cut-over that the controller has not recorded.
    private func prepare(_ wanted: GatewayConfiguration, running: GatewayAnswer?) async throws -> GatewayAnswer? {
        // A file that cannot be read is replaced.
        var stored = (try? directory.configuration()) ?? wanted
        if running != nil {
            guard stored.address != wanted.address || stored.port != wanted.port else { return running }
            try await stop()
            stored = (try? directory.configuration()) ?? wanted
        }
        (stored.address, stored.port, stored.tls) = (wanted.address, wanted.port, wanted.tls)
        stored.requiresClientCertificate = wanted.requiresClientCertificate
        try await BlockingTask.run { [directory, stored] in
            try LocalFiles.makeDirectory(directory.path)
            try directory.store(stored)
        }
        return nil
    }

    /// Replaces a process of another executable than that of this host, without closing its port.
    private func current(_ answer: GatewayAnswer) async -> GatewayAnswer {
        let installed = GatewayAnswer.identity(of: OwnProgram.current.executable(startedBy: program))
        guard answer.program != installed, installed == GatewayAnswer.identity(of: "/proc/self/exe"), mayStart,
            !answer.report.isPaused
        else { return answer }
        // If the successor fails, the former process still serves or is restarted.
        return (try? await start(replacing: answer.pid)) ?? answer
    }

    private func start(replacing former: Int32? = nil) async throws -> GatewayAnswer {
        starts = (Self.backoff.failures(after: starts.failures, lifetime: .now - starts.last), .now)
        let log = MemberLog(path: directory.logPath)
        try log.rotate()
        let (offset, deadline) = (log.size, ContinuousClock.now + Self.patience)
        let pid = try Spawn.start(
            program, ["gateway", directory.argument] + (former == nil ? [] : ["--take-over"]),
            directory: directory.path, variables: [], log: log.path)
        children.append(pid)
        while .now < deadline {
            let hasEnded = ProcessIdentity.current(pid) == nil
            if let answer = try? await exchange(GatewayOrder()), answer.pid != former { return answer }
            if hasEnded {
                let words = log.lines(since: offset).last.map { $0.hasPrefix("error: ") ? $0.dropFirst(7) : $0 }
                throw GatewayFailure("its process ended at its start: \(words ?? "it wrote nothing to \(log.path)")")
            }
            try await Task.sleep(for: .milliseconds(20))
        }
        throw GatewayFailure("its process has started, but does not answer yet; see \(log.path)")
    }

    // MARK: Asking

    /// The answer of the process; nil if none runs.
    ///
    /// - Throws: if a process runs and is silent. After ``silenceLimit`` it is killed.
    private func probe() async throws -> GatewayAnswer? {
        do {
            return try await exchange(GatewayOrder(), isCancellable: true)
        } catch {
            try Task.checkCancellation()
            guard try await !processes().isEmpty else { return nil }
            let since = silentSince ?? .now
            silentSince = since
            guard .now - since > Self.silenceLimit else { throw error }
            try await end(signal: SIGKILL)
            return nil
        }
    }

    private func exchange(_ order: GatewayOrder, isCancellable: Bool = false) async throws -> GatewayAnswer {
        let answer = try await BlockingTask.run { [directory] in
            do {
                let socket = try UnixSocket.connected(to: directory.socketPath, timeout: order.patience + Self.patience)
                return try await withTaskCancellationHandler {
                    try GatewayRequest.order(order).send(over: socket).answer
                } onCancel: {
                    if isCancellable { socket.stop() }
                }
            } catch let error as SystemError {
                let isAbsent = [ENOENT, ECONNREFUSED].contains(error.code)
                throw GatewayFailure(isAbsent ? "no process runs" : "its process does not answer: \(error.reason)")
            }
        }
        silentSince = nil
        if process?.identity.pid != answer.pid || process?.hasEnded == true {
            (process, accepted) = (try ProcessIdentity.current(answer.pid).flatMap { try ProcessHandle($0) }, nil)
        }
        return answer
    }

    // MARK: Ending

    private func processes() async throws -> [ProcessHandle] {
        try await BlockingTask.run { [argument = directory.argument] in
            try ProcessTable.processes { OwnProgram.arguments(in: $0).starts(with: ["gateway", argument]) }
                .compactMap { try ProcessHandle($0) }
        }
    }

    private func end(signal: Int32) async throws {
        let handles = try await processes()
        try await BlockingTask.run {
            for handle in handles { handle.signal(signal) }
            for handle in handles where !handle.hasEnded(within: Self.grace) {
                handle.signal(SIGKILL)
                guard handle.hasEnded(within: Self.grace) else {
                    throw GatewayFailure("its process \(handle.identity.pid) does not end")
                }
            }
        }
        children.removeAll { waitpid($0, nil, WNOHANG) != 0 }
        silentSince = nil
    }
}

extension GatewayReport {
    /// Whether a hold or a drain is in effect, which a new process would not know.
    package var isPaused: Bool {
        [hold, drain].contains { $0.map { ![.released, .expired].contains($0.phase) } ?? false }
    }
}
