import Model
import Synchronization
import System

/// One run of rclone.
///
/// Its functions block their thread.
final class RcloneCall: Sendable {
    private let program: HelperProgram
    private let remote: String
    private let subject: String
    private let silence: Duration
    private let log: Mutex<RcloneLog> = Mutex(RcloneLog())

    /// The log of the progress also ends an rclone whose parent was killed, because its pipe is closed.
    private static let options: [String] = [
        "--ask-password=false", "--use-json-log", "--stats=5s", "--stats-log-level=NOTICE", "--retries=1",
        "--low-level-retries=3", "--contimeout=15s", "--timeout=60s", "--buffer-size=0",
    ]

    /// Starts rclone, which is killed if it neither prints nor transfers anything for the time `silence`.
    init(_ arguments: [String], in place: RclonePlace, about subject: String, silence: Duration) throws(ArchiveError) {
        let configuration: [String] = place.configuration.map { ["--config=\($0)"] } ?? []
        program = try HelperProgram(
            place.program, arguments + Self.options + configuration, environment: place.environment)
        (remote, self.subject, self.silence) = (place.remote, subject, silence)
    }

    /// The next piece of the output; nil if rclone has succeeded.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    func next() throws -> [UInt8]? {
        var deadline: ContinuousClock.Instant = .now + silence
        while true {
            switch try program.next(until: deadline) {
            case .output(let bytes): return bytes
            case .errors(let bytes): if log.withLock({ $0.add(bytes) }) { deadline = .now + silence }
            case .ended(.code(0)): return nil
            // The codes are listed in rclone's manual, under "Exit Code".
            case .ended(.code(3)), .ended(.code(4)): throw ArchiveError(.notFound, subject, "the object does not exist")
            case .ended(.code(9)): throw ArchiveError(.exists, subject, "the object already exists")
            case .ended(.code): throw failure(log.withLock(\.reason))
            case .ended: throw failure("it was killed")
            case .late: throw failure("it made no progress for \(silence.components.seconds) seconds")
            }
        }
    }

    private func failure(_ reason: String) -> ArchiveError {
        if reason.contains("didn't find section") {
            return ArchiveError(
                .misconfigured, subject, "the configuration of rclone has no remote \"\(remote)\"",
                remedy: "add the remote to the file of --rclone-config, or correct its name")
        }
        let detail: String = "rclone failed (\(reason))"
        return reason.contains("no space left")
            ? ArchiveError(.storageFull, subject, detail)
            : ArchiveError(
                .storageUnavailable, subject, detail, remedy: "check the remote with `rclone lsd \(shell: remote):`")
    }
}
