import CPlatform
import Glibc
import System

/// Runs a program without any network: it cannot connect to anything, and can listen only at Unix sockets.
///
/// The copy of a member has the identity of the original, so its peers would take it for that member. A seccomp filter
/// prevents that. Unlike a network namespace, it needs no root, and works in our systemd units and in Pods.
///
/// `lodestone` itself is started with ``word``, restricts its own process, and then becomes the program.
package enum Isolation {
    /// The first argument; the ID of the parent, the path of the program and its arguments follow.
    package static let word: String = "--run-isolated"
    /// The exit code if the program was not started.
    static let refusal: Int32 = 125

    /// The arguments with which this process starts `lodestone`.
    static func arguments(for program: String) -> [String] { [word, "\(getpid())", program] }

    /// Becomes the program, or ends the process; `arguments` are those after ``word``.
    package static func execute(_ arguments: [String]) -> Never {
        let message: String = attempt(arguments) + "\n"
        _ = write(STDERR_FILENO, message, message.utf8.count)
        _exit(refusal)
    }

    /// Returns only with the reason why the program was not started.
    private static func attempt(_ arguments: [String]) -> String {
        guard lodestone_end_with_parent() == 0 else {
            return "the system does not allow the call prctl, which isolates the copy"
        }
        guard arguments.count > 1, Int32(arguments[0]) == getppid() else {
            return "only a running rehearsal can use \(word)"
        }
        _ = lodestone_unshare_network()  // A second barrier, where the user may create one.
        guard lodestone_forbid_network() == 0, socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) < 0 else {
            return "the system does not allow the seccomp filter that keeps the copy from its peers"
        }
        // Real members come first when memory or processors are short. A sandbox may refuse both settings.
        try? File.append(Array("1000".utf8), to: "/proc/self/oom_score_adj")
        _ = nice(10)
        // With this name, searches for members do not find the process.
        let words: [String] = ["lodestone-rehearsal"] + arguments.dropFirst(2)
        execv(arguments[1], words.map { strdup($0) } + [nil])
        let reason: String = SystemError.text(errno)
        return "\(arguments[1]) cannot be run (\(reason))"
    }
}
