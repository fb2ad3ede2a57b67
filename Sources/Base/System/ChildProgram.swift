import CPlatform
import Glibc

/// A program to start; it inherits no environment, no signal settings and no descriptors beyond the standard three.
package struct ChildProgram: Sendable {
    /// How the program relates to this process.
    package enum Attachment: Sendable, Equatable {
        /// It shares the terminal, the directory and the standard error, and on request the standard input.
        case attached(readsInput: Bool)
        /// It has its own session and directory and no input, and its standard error joins its output. It continues
        /// to run if this process ends or the terminal is closed.
        case detached(directory: String)
    }

    /// The destination of the standard output.
    package enum Output {
        case inherited
        case append(String)
        case descriptor(Int32)
    }

    package enum Ending: Sendable, Equatable {
        case code(Int32)
        case signal(Int32)
        case unknown
    }

    /// The largest output in bytes that ``run(timeout:)`` collects.
    package static let outputLimit: Int = 1 << 20

    private let path: String
    private let arguments: [String]
    private let environment: [String]
    private let attachment: Attachment

    /// Describes a program; `arguments` begin with its name, and `environment` has the form `NAME=value`.
    package init(path: String, arguments: [String], environment: [String], _ attachment: Attachment) {
        (self.path, self.arguments, self.environment, self.attachment) = (path, arguments, environment, attachment)
    }

    /// Starts the program, and returns the ID of its process.
    ///
    /// `input` and `errors` are descriptors for its standard input and its standard error.
    package func start(input: Int32? = nil, output: Output, errors: Int32? = nil) throws(SystemError) -> Int32 {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        if let input {
            posix_spawn_file_actions_adddup2(&actions, input, 0)
        } else if attachment != .attached(readsInput: true) {
            posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        }
        switch output {
        case .inherited: break
        case .append(let path):
            posix_spawn_file_actions_addopen(&actions, 1, path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        case .descriptor(let descriptor): posix_spawn_file_actions_adddup2(&actions, descriptor, 1)
        }
        if let errors { posix_spawn_file_actions_adddup2(&actions, errors, 2) }
        _ = lodestone_spawn_close_from(&actions, 3)
        var flags = Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF)
        if case .detached(let directory) = attachment {
            if errors == nil { posix_spawn_file_actions_adddup2(&actions, 1, 2) }
            _ = lodestone_spawn_chdir(&actions, directory)
            flags |= lodestone_spawn_setsid()
        }

        // This process blocks and ignores some signals. The program must receive them.
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var (none, all) = (sigset_t(), sigset_t())
        sigemptyset(&none)
        sigfillset(&all)
        posix_spawnattr_setsigmask(&attributes, &none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setflags(&attributes, flags)

        let (words, variables) = (arguments.map { strdup($0) }, environment.map { strdup($0) })
        defer { (words + variables).forEach { free($0) } }
        var pid: pid_t = 0
        let code = posix_spawn(&pid, path, &actions, &attributes, words + [nil], variables + [nil])
        guard code == 0 else { throw .system(call: "posix_spawn", path: path, code: code) }
        return pid
    }

    /// Runs the program with the output of this process, and blocks the thread until it ends.
    package func run() throws(SystemError) -> Ending { Self.reap(try start(output: .inherited), 0) ?? .unknown }

    /// Runs the program and collects its output; the thread blocks meanwhile.
    ///
    /// Of a detached program's output, which is a log, only the end is kept if it exceeds ``outputLimit``.
    ///
    /// - Throws: an error of the call `run` if the program was killed: `ECANCELED` for a cancelled task, `ETIMEDOUT` at
    ///   the time limit, `EFBIG` for too much output of an attached program.
    package func run(timeout: Duration) throws(SystemError) -> (ending: Ending, output: [UInt8]) {
        let isDetached = if case .detached = attachment { true } else { false }
        var ends: [Int32] = [-1, -1]
        if isDetached {
            // A socket pair can be created with close-on-exec in one step, unlike a pipe of pipe().
            guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0, &ends) == 0 else {
                throw .failed("socketpair", path)
            }
        } else {
            // A user's script may open /dev/stdout, which fails for a socket.
            guard pipe(&ends) == 0 else { throw .failed("pipe", path) }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        }
        defer { close(ends[0]) }
        let started = Result { () throws(SystemError) in try start(output: .descriptor(ends[1])) }
        close(ends[1])
        let pid = try started.get()
        let deadline = ContinuousClock.now + timeout
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        // A program can close its output and continue to run, so both must end.
        var isOpen = true
        while true {
            if isOpen {
                let rest = min(.milliseconds(100), max(.zero, deadline - .now))
                var ready = pollfd(fd: ends[0], events: Int16(POLLIN), revents: 0)
                if poll(&ready, 1, Int32(rest / .milliseconds(1))) > 0 {
                    let count = read(ends[0], &chunk, chunk.count)
                    isOpen = count > 0 || count < 0 && errno == EINTR
                    bytes += chunk[..<max(0, count)]
                    if isDetached, bytes.count > Self.outputLimit {
                        bytes.removeFirst(bytes.count - Self.outputLimit / 2)
                    }
                }
            } else if let ending = Self.reap(pid, WNOHANG) {
                return (ending, bytes)
            } else {
                usleep(2_000)
            }
            let isLate = ContinuousClock.now >= deadline
            guard Task.isCancelled || isLate || bytes.count > Self.outputLimit else { continue }
            kill(pid, SIGKILL)  // The process is not reaped yet, so its ID cannot have been reused.
            _ = Self.reap(pid, 0)
            throw .system(call: "run", path: path, code: Task.isCancelled ? ECANCELED : isLate ? ETIMEDOUT : EFBIG)
        }
    }

    /// How a child process ended; nil if it still runs and `options` is `WNOHANG`, without which the call waits.
    package static func reap(_ pid: Int32, _ options: Int32) -> Ending? {
        var status: Int32 = 0
        while true {
            let ended = waitpid(pid, &status, options)
            if ended == pid { break }
            if ended == 0 { return nil }
            guard errno == EINTR else { return .unknown }
        }
        let signal = status & 0x7f
        return signal == 0 ? .code((status >> 8) & 0xff) : .signal(signal)
    }
}
