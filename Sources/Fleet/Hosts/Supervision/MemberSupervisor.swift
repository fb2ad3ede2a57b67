import Glibc
import Model
internal import Threads

/// Keeps the processes of members running: starts or adopts them, detects their end at once, and restarts them.
///
/// The supervisor stores no state on disk. After a restart of the controller, a new supervisor finds the process of
/// each member by its data directory. Members continue to run when the supervisor is released.
public actor MemberSupervisor {
    /// The changes of members' states.
    ///
    /// Only one consumer can read them.
    public nonisolated let changes: AsyncStream<MemberChange>

    let backoff: RestartBackoff
    nonisolated let groups: ControlGroups
    let watcher: ExitWatcher
    let wakes: AsyncStream<Wake>
    let waker: AsyncStream<Wake>.Continuation
    private let continuation: AsyncStream<MemberChange>.Continuation
    private let executor = BlockingExecutor()
    var members: [MemberDirectory: Supervised] = [:]

    /// The stored state of one member.
    struct Supervised {
        var spec: PlacedMember
        var state: MemberState
        var process: ProcessHandle?
        /// The spec with which the process was started; nil if it was adopted.
        var startedSpec: PlacedMember?
        var limits: ProcessLimits?
        var logOffset = 0
        var failures = 0
        var isStopping = false
        /// Whether the process must not be started or restarted.
        var isLeftAlone = false
        /// Increases with every start and stop.
        ///
        /// A planned restart with an older value is ignored.
        var epoch = 0
    }

    /// The actor runs on its own thread, because starting and observing processes blocks.
    public nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Creates a supervisor without members.
    public init(backoff: RestartBackoff = RestartBackoff(), groups: ControlGroups = .ofThisService) {
        (self.backoff, self.groups) = (backoff, groups)
        (changes, continuation) = AsyncStream.makeStream()
        let (wakes, waker) = AsyncStream<Wake>.makeStream()
        (self.wakes, self.waker) = (wakes, waker)
        watcher = ExitWatcher { waker.yield(.exited) }
    }

    deinit {
        watcher.stop()
        continuation.finish()
        waker.finish()
    }

    /// Starts the member if it does not run.
    ///
    /// A process that already uses the directory is adopted, whatever its arguments. To find out whether it must be
    /// restarted because of a changed spec, use `observe` and `MemberObservation.runs(as:)`. During the delay before a
    /// restart, and after a permanent failure, the member is started only if the spec has changed.
    ///
    /// - Returns: the state of the member. If it cannot be started, the state is `blocked` with the error.
    @discardableResult
    public func ensureRunning(_ spec: PlacedMember) -> MemberState {
        collectExits()
        guard var known = members[spec.directory] else {
            members[spec.directory] = Supervised(spec: spec, state: .stopped)
            return start(spec.directory)
        }
        // A member that was left alone may have ended for any reason. It must run again now.
        let isSameSpec = known.spec == spec && !known.isLeftAlone
        let former = known.spec.certificates
        known.spec = spec
        known.isLeftAlone = false
        members[spec.directory] = known
        if let process = known.process {
            // The watcher reports the end of the process. Here only the marker is updated.
            if !process.hasEnded { try? spec.directory.markDataHeld() }  // After an error, the next call marks it.
            if !process.hasEnded { members[spec.directory]?.limits?.enforce(for: spec.spec, in: groups) }
            if former != spec.certificates {
                do throws(NodeError) {
                    try spec.certificates?.write(to: spec.directory)
                } catch {
                    members[spec.directory]?.spec.certificates = former  // The next call writes the new ones.
                }
            }
            return known.state
        }
        switch known.state {
        case .exited where isSameSpec: return known.state
        case .backingOff(let until, _, _) where isSameSpec && Timestamp.now < until: return known.state
        default: return start(spec.directory)
        }
    }

    /// Observes a member, supervised or not, without changing anything.
    public func observe(_ directory: MemberDirectory) -> MemberObservation {
        collectExits()
        let process = members[directory]?.process?.identity ?? ProcessTable.process(using: directory)
        var state = members[directory]?.state ?? .stopped
        if let process, !state.isRunning { state = .running(pid: process.pid, since: process.startedAt) }
        var seen = MemberObservation(
            state: state, commandLine: process?.commandLine ?? [], holdsData: directory.holdsData,
            owner: (try? directory.owner()) ?? nil)  // Unreadable: unknown owner.
        guard let process else { return seen }
        let known = members[directory].flatMap { $0.process == nil ? nil : $0.limits }
        let limits = known ?? ProcessLimits(of: process, startedWith: nil)
        (seen.limits, seen.enforcement) = (limits.started, limits.status)
        return seen
    }

    /// Whether a process uses the home of a member, supervised or not.
    public func isRunning(_ directory: MemberDirectory) -> Bool {
        if let process = members[directory]?.process, !process.hasEnded { return true }
        return ProcessTable.process(using: directory) != nil
    }

    /// Stops the process of a member.
    ///
    /// It is not restarted.
    ///
    /// The process gets SIGTERM. etcd then needs about 2 s, and up to 7 s as a TLS leader with open watches. The method
    /// returns after all threads of the process have ended, so its ports and files are free.
    ///
    /// - Parameters:
    ///   - directory: The home of the member.
    ///   - grace: How long to wait after SIGTERM.
    ///   - force: Whether to send SIGKILL after `grace`.
    /// - Throws: `stillRunning` if the process does not end in time. The state is still `stopping` then.
    public func stop(_ directory: MemberDirectory, grace: Duration = .seconds(15), force: Bool) async throws {
        collectExits()
        let running = try members[directory]?.process ?? MemberLauncher.running(directory)?.process
        guard let process = running else { return settleStopped(directory) }
        try? directory.markDataHeld()  // An error must not prevent the stop.
        beginStopping(directory, process)
        process.signal(SIGTERM)
        process.signal(SIGCONT)
        if try await !hasEnded(process, within: grace) {
            guard force else {
                throw NodeError.stillRunning(directory: directory.path, pid: process.identity.pid, after: grace)
            }
            process.signal(SIGKILL)
            guard try await hasEnded(process, within: .seconds(10)) else {
                throw NodeError.stillRunning(directory: directory.path, pid: process.identity.pid, after: grace)
            }
        }
        collectExits()
        // Another call may have seen the end first, and have started the next process.
        if let next = members[directory]?.process, next.identity != process.identity { return }
        settleStopped(directory)
    }

    /// Starts or adopts the process of the member, and reports the new state.
    func start(_ directory: MemberDirectory) -> MemberState {
        guard let spec = members[directory]?.spec else { return .stopped }
        do throws(NodeError) {
            let launched = try MemberLauncher.start(spec)
            let process = launched.process
            try watcher.watch(process)
            members[directory]?.process = process
            members[directory]?.startedSpec = launched.spec
            limit(launched, in: directory)
            members[directory]?.logOffset = launched.logOffset
            members[directory]?.epoch += 1
            let since = process.identity.startedAt
            return transition(directory, to: .running(pid: process.identity.pid, since: since))
        } catch {
            return transition(directory, to: .blocked(error))
        }
    }

    /// Lets the kernel enforce the limits of a process that was started or adopted.
    func limit(_ launched: MemberLauncher.Launched, in directory: MemberDirectory) {
        guard let spec = members[directory]?.spec.spec else { return }
        var limits = ProcessLimits(of: launched.process.identity, startedWith: launched.spec?.spec)
        limits.enforce(for: spec, in: groups)
        members[directory]?.limits = limits
    }

    /// Sets the state of a member, and reports it if it has changed.
    @discardableResult
    func transition(_ directory: MemberDirectory, to state: MemberState) -> MemberState {
        guard let known = members[directory], known.state != state else { return state }
        members[directory]?.state = state
        guard state.isNews(after: known.state) else { return state }
        continuation.yield(MemberChange(identity: known.spec.identity, state: state))
        return state
    }

    func beginStopping(_ directory: MemberDirectory, _ process: ProcessHandle) {
        members[directory]?.isStopping = true
        members[directory]?.epoch += 1
        transition(directory, to: .stopping(pid: process.identity.pid))
    }

    private func settleStopped(_ directory: MemberDirectory) {
        transition(directory, to: .stopped)
        members[directory] = nil
    }

    /// Waits for the end of a process, and returns whether it ended within `limit`.
    ///
    /// If it did, the next `collectExits` handles its exit.
    func hasEnded(_ process: ProcessHandle, within limit: Duration) async throws -> Bool {
        let deadline = ContinuousClock.now.advanced(by: limit)
        while !process.hasEnded {
            guard ContinuousClock.now < deadline else { return false }
            try await Task.sleep(for: .milliseconds(10))
        }
        watcher.collect(process)
        return true
    }
}
