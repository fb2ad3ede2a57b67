import Client
import Glibc
import Hosts
import Threads

/// The executable: the controller and the client commands.
///
/// The main thread only waits for signals, which it blocks before it starts other threads. The first SIGINT or SIGTERM
/// cancels the command, which then stops in an orderly way. The second one ends the process immediately.
@main
struct Lodestone {
    /// The commands that use the data directory of the controller or of a member.
    private static let serviceCommands: [any Command.Type] = [
        ControllerCommand.self, HostCommand.self, HostJoinCommand.self, SecretsKeyRotateCommand.self,
        SecretsKeyListCommand.self, SecretsKeyPruneCommand.self, StoreMoveCommand.self, GatewayCommand.self,
        ControllerWitnessCommand.self, ControllerRestoreCommand.self, DefinitionsCommand.self, RehearseCommand.self,
    ]

    static func main() {
        let arguments: [String] = Array(CommandLine.arguments.dropFirst())
        if arguments.first == Isolation.word { Isolation.execute(Array(arguments.dropFirst())) }

        // A write to a closed pipe or socket returns an error instead of a signal.
        signal(SIGPIPE, SIG_IGN)
        var signals = sigset_t()
        sigemptyset(&signals)
        sigaddset(&signals, SIGINT)
        sigaddset(&signals, SIGTERM)
        pthread_sigmask(SIG_BLOCK, &signals, nil)

        // Without threads, Swift's tasks never start, and the program would hang without a message.
        let refusal: Int32 = DetachedThread.attempt {}
        guard refusal == 0 else {
            let message: String =
                "error: the system refuses threads (\(String(cString: strerror(refusal)))); allow the system call clone3, "
                + "as the systemd units of this release do, or raise the limit of processes\n"
            _ = write(STDERR_FILENO, message, message.utf8.count)
            _exit(ExitCode.failure.rawValue)
        }

        // The task must not run on the main actor: its thread waits for signals.
        let work = Task { @concurrent in
            let code = await Program(adding: Self.serviceCommands).run(arguments, in: .process())
            // `exit` would shut down OpenSSL while other threads still close connections.
            fflush(nil)
            _exit(code.rawValue)
        }
        var received: CInt = 0
        while sigwait(&signals, &received) != 0 {}
        work.cancel()
        while sigwait(&signals, &received) != 0 {}
        _exit(128 + received)
    }
}
