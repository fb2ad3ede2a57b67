import Glibc
import System
internal import Threads

/// Starts the process of a member, or finds the running one.
///
/// Two processes never use the same directory.
enum MemberLauncher {
    /// The process of a member, started or adopted.
    struct Launched {
        var process: ProcessHandle
        /// The size of the log when the process was started; 0 if unknown.
        var logOffset: Int
        /// The spec with which it was started; nil if it was adopted.
        var spec: PlacedMember?
    }

    /// Returns the process of the member, and starts it if it does not run.
    ///
    /// The order of the steps makes a crash of the controller harmless at any point:
    /// 1. Write or check the marker, and search for a running process.
    /// 2. Take the lock, and search for a running process again.
    /// 3. Check for lost data, move the data to its place, check for free space, and start the process.
    /// 4. Write the process note. Without the note, a later controller finds the process by its data directory.
    static func start(_ spec: PlacedMember) throws(NodeError) -> Launched {
        _ = try spec.arguments()  // An invalid spec changes nothing.
        let directory = spec.directory
        try directory.claim(
            for: spec.identity, at: MemberAddresses(client: spec.clientURL, peer: spec.peerURL))
        try spec.certificates?.write(to: directory)
        if let running = try running(directory) { return running }

        let lock = try StartLock(directory)
        defer { withExtendedLifetime(lock) {} }
        if let running = try running(directory) { return running }
        try MemberStorage(home: directory).prepare(for: spec.spec)
        try requireBinary(spec)
        try requireSpace(directory)

        let log = MemberLog(path: directory.logPath)
        try log.rotate()
        let offset = log.size
        let pid = try Spawn.start(
            spec.binary, try spec.arguments(), directory: directory.path,
            variables: ProcessLimits.variables(of: spec.spec), log: log.path)
        // The process is not reaped yet. Even if it has ended already, its ID and start time are still valid.
        guard let identity = ProcessIdentity.started(pid), let handle = try ProcessHandle(child: identity) else {
            throw .system(call: "read of /proc/\(pid)/stat", path: spec.binary, code: ESRCH)
        }
        // The process runs, so an error when writing the note, such as a full disk, is ignored.
        try? ProcessNote(identity: identity, logOffset: offset).write(to: directory)
        return Launched(process: handle, logOffset: offset, spec: spec)
    }

    /// Moves the data of a member that does not run to where its spec wants it, as its next start would.
    ///
    /// A long copy then does not hold up the supervisor. The call waits only some seconds, because a controller would take
    /// its host for silent. The copy continues, and starts find the home locked meanwhile; they also report its errors.
    static func moveData(of spec: PlacedMember) async {
        let layout = MemberStorage(home: spec.directory).layout
        guard layout != MemberStorage.Layout(of: spec.spec), spec.directory.holdsData else { return }
        let (wait, end) = AsyncStream<Void>.makeStream()
        let timer = Task {
            try? await Task.sleep(for: .seconds(4))
            end.finish()
        }
        Task {
            _ = try? await BlockingTask.run { try moveIdleData(of: spec) }
            timer.cancel()
        }
        for await _ in wait {}
    }

    private static func moveIdleData(of spec: PlacedMember) throws(NodeError) {
        _ = try spec.arguments()
        guard ProcessTable.process(using: spec.directory) == nil else { return }
        try spec.directory.claim(for: spec.identity)
        let lock = try StartLock(spec.directory)
        defer { withExtendedLifetime(lock) {} }
        guard ProcessTable.process(using: spec.directory) == nil else { return }
        try MemberStorage(home: spec.directory).prepare(for: spec.spec)
    }

    /// The process that uses `directory`; nil if there is none.
    static func running(_ directory: MemberDirectory) throws(NodeError) -> Launched? {
        guard let identity = ProcessTable.process(using: directory), let handle = try ProcessHandle(identity) else {
            return nil
        }
        let note = ProcessNote.read(directory)
        return Launched(process: handle, logOffset: note?.identity == identity ? note?.logOffset ?? 0 : 0)
    }

    private static func requireBinary(_ spec: PlacedMember) throws(NodeError) {
        guard access(spec.binary, X_OK) == 0, !LocalFiles.isDirectory(spec.binary) else {
            throw .binaryNotExecutable(member: spec.identity.description, path: spec.binary)
        }
    }

    private static func requireSpace(_ directory: MemberDirectory) throws(NodeError) {
        guard !directory.holdsData else { return }
        let available = try FileSystemSpace.at(directory.path).available
        guard available >= FileSystemSpace.firstStart else {
            throw .insufficientSpace(
                directory: directory.path, available: available, needed: FileSystemSpace.firstStart)
        }
    }
}
