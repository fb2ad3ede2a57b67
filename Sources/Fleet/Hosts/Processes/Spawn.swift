import Glibc
import System

/// Starts programs that inherit no descriptors, environment variables, signal settings or session of this process.
enum Spawn {
    /// The environment of all programs started here.
    ///
    /// No variable is inherited: etcd also reads its flags from variables, so an inherited `ETCD_...` would change the
    /// settings of a member. The search for a machine's own etcd skips programs with `LODESTONE_MANAGED`.
    static let environment: [String] = {
        var variables = ["PATH=/usr/local/bin:/usr/bin:/bin", "LODESTONE_MANAGED=1"]
        #if arch(arm64)
        variables.append("ETCD_UNSUPPORTED_ARCH=arm64")  // etcd 3.4 does not start on arm64 without it.
        #endif
        return variables
    }()

    /// Starts `program` in a new session, with its output appended to a log.
    static func start(
        _ program: String, _ arguments: [String], directory: String, variables: [String], log: String
    ) throws(NodeError) -> Int32 {
        do throws(SystemError) {
            let pid: Int32 = try detached(program, arguments, variables, in: directory).start(output: .append(log))
            waitForCommandLine(of: pid)
            return pid
        } catch {
            throw NodeError(error)
        }
    }

    /// Runs a command, and returns its exit status and the end of its output, at most 1 MiB.
    ///
    /// The command is killed at the time limit, and if the calling task is cancelled.
    static func run(
        _ program: String, _ arguments: [String], timeout: Duration
    ) throws(NodeError) -> (status: ProcessExitStatus, output: String) {
        do throws(SystemError) {
            let (ending, output) = try detached(program, arguments, [], in: "/").run(timeout: timeout)
            let status: ProcessExitStatus =
                switch ending {
                case .code(let code): .code(code)
                case .signal(let signal): .signal(signal)
                case .unknown: .unknown
                }
            return (status, String(decoding: output, as: UTF8.self))
        } catch {
            throw NodeError(error)
        }
    }

    /// `posix_spawn` returns before the kernel shows the new command line, by which `ProcessTable` finds the process.
    private static func waitForCommandLine(of pid: Int32) {
        let unready: [[String]] = [[], ProcessIdentity.current(getpid())?.commandLine ?? []]
        let deadline: ContinuousClock.Instant = .now + .seconds(2)
        while let process = ProcessIdentity.current(pid), unready.contains(process.commandLine), .now < deadline {
            usleep(200)
        }
    }

    private static func detached(_ path: String, _ words: [String], _ more: [String], in place: String) -> ChildProgram
    {
        ChildProgram(
            path: path, arguments: [path] + words, environment: environment + more, .detached(directory: place))
    }
}
