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
    /// The user and the groups with which a program runs.
    package struct Account: Sendable, Equatable {
        package let user: UInt32
        package let group: UInt32
        /// The supplementary groups.
        package let groups: [UInt32]

        package init(user: UInt32, group: UInt32, groups: [UInt32]) {
            self.user = user
            self.group = group
            self.groups = groups
        }
    }

    /// The first argument; the ID of the parent, the account, the path of the program and its arguments follow.
    package static let word: String = "--run-isolated"
    /// The exit code if the program was not started.
    static let refusal: Int32 = 125

    /// The arguments with which this process starts `lodestone`.
    static func arguments(for program: String, as account: Account? = nil) -> [String] {
        let numbers: [UInt32] = account.map { [$0.user, $0.group] + $0.groups } ?? []
        return [word, "\(getpid())", numbers.isEmpty ? "-" : numbers.map { "\($0)" }.joined(separator: ","), program]
    }

    /// Becomes the program, or ends the process; `arguments` are those after ``word``.
    package static func execute(_ arguments: [String]) -> Never {
        let message: String = attempt(arguments) + "\n"
        _ = write(STDERR_FILENO, message, message.utf8.count)
        _exit(refusal)
    }

    /// Returns only with the reason why the program was not started.
    private static func attempt(_ arguments: [String]) -> String {
        let misuse: String = "only a running rehearsal can use \(word)"
        guard arguments.count > 2 else { return misuse }
        _ = lodestone_unshare_network()  // A second barrier, where the user may create one.
        guard lodestone_forbid_network() == 0, socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) < 0 else {
            return "the system does not allow the seccomp filter that keeps the copy from its peers"
        }
        // Real members come first when memory or processors are short. A sandbox may refuse both settings.
        try? File.append(Array("1000".utf8), to: "/proc/self/oom_score_adj")
        _ = nice(10)
        let numbers: [UInt32] = arguments[1].split(separator: ",").compactMap { UInt32($0) }
        if numbers.count > 1 {
            let groups: [UInt32] = Array(numbers.dropFirst(2))
            guard setgroups(groups.count, groups) == 0, setgid(numbers[1]) == 0, setuid(numbers[0]) == 0 else {
                return "the system does not allow the change to user \(numbers[0])"
            }
        }
        // A change of the user would undo this call.
        guard lodestone_end_with_parent() == 0 else {
            return "the system does not allow the call prctl, which isolates the copy"
        }
        guard Int32(arguments[0]) == getppid() else { return misuse }
        // With this name, searches for members do not find the process.
        let words: [String] = ["lodestone-rehearsal"] + arguments.dropFirst(3)
        execv(arguments[2], words.map { strdup($0) } + [nil])
        let reason: String = SystemError.text(errno)
        return "\(arguments[2]) cannot be run (\(reason))"
    }
}
