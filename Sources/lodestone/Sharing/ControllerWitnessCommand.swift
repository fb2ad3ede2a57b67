import Client
import EtcdStore
import Glibc
import Model
import System
import Threads
import Transport

/// `lodestone controller witness`: ends the lease of a controller as soon as its process has ended.
///
/// The controller sends each of its leases over a socket, which the kernel closes when its last thread is gone. This
/// proves that it does nothing any more, which no other machine can know before the lease ends. A controller that is only
/// slow, paused or cut off keeps the whole time of its lease.
struct ControllerWitnessCommand: Command {
    var records: StoreChoice = StoreChoice()

    static let name: String = "controller witness"
    static let summary: String = "End the lease of a controller when its process ends"
    static let hasResult: Bool = false
    static let discussion: String = """
        You do not need this command: a controller with --store etcd starts it. If that controller crashes or is killed,
        another one leads at once. Without a witness, such as after the loss of the machine, the others wait until the
        lease ends.
        """
    static let options: [CommandOption<ControllerWitnessCommand>] = StoreChoice.memberOptions.map {
        $0.within(\ControllerWitnessCommand.records)
    }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone controller witness --store-endpoints http://10.0.0.1:2379", "Run as a controller starts it.")
    ]

    func run(in session: Session) async throws -> ExitCode {
        var (type, length) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        guard getsockopt(0, SOL_SOCKET, SO_TYPE, &type, &length) == 0, type == SOCK_SEQPACKET.rawValue else {
            throw UsageError("only a controller can start its witness", command: Self.name)
        }
        let engine = HTTPEngine(name: "store")
        defer { engine.shutdown() }
        let members = try records.members.clients(in: session, command: Self.name, engine: engine)
        let lease = try await BlockingTask.run { Self.lastLease() }
        // If etcd does not answer, the lease ends by itself.
        if lease != 0 {
            await LeaderElection.release(lease, in: EtcdCommitLog(members, prefix: records.prefix), rounds: 4)
        }
        return .success
    }

    /// Waits for the end of the controller, and returns its last lease; 0 if it had none, or if its end is not certain.
    private static func lastLease() -> Int64 {
        var (last, next) = (Int64(0), Int64(0))
        while true {
            let count = read(0, &next, MemoryLayout<Int64>.size)
            if count == 0 { return last }
            if count > 0 { last = next } else if errno != EINTR { return 0 }
        }
    }

    /// Starts the witness of this process, and returns the function that sends it a lease, or 0 for none.
    static func start(for records: StoreChoice, in session: Session) throws(SystemError) -> @Sendable (Int64) -> Void {
        let members = records.members
        let values: [(String, String?)] = [
            ("endpoints", members.endpoints.joined(separator: ",")), ("cacert", members.authority),
            ("cert", members.certificate), ("key", members.key), ("user", members.user),
            ("password-file", members.passwordFile),
        ]
        let program = ChildProgram(
            path: OwnProgram.current.lastingPath,
            arguments: ["lodestone", "controller", "witness"]
                + values.compactMap { name, value in value.map { "--store-\(name)=\($0)" } },
            environment: session.environment.map { "\($0.key)=\($0.value)" }, .attached(readsInput: false))
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue) | O_CLOEXEC, 0, &ends) == 0 else {
            throw .system(call: "socketpair", path: "witness", code: errno)
        }
        defer { close(ends[1]) }
        // This end stays open for the life of the process: to close it would report its end.
        let own = ends[0]
        _ = try program.start(input: ends[1], output: .append("/dev/null"))
        return { lease in
            var lease = lease
            // Without a witness, the lease ends by itself.
            _ = send(own, &lease, MemoryLayout<Int64>.size, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
        }
    }
}
