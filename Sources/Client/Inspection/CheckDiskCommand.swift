import Glibc
import Inspectors
import Model
import System
import Threads

struct CheckDiskCommand: Command {
    var directory: String = ""
    var duration: Duration = .seconds(10)
    var size: ByteCount = .mebibytes(256)
    var threshold: ReportCommand.Threshold = .warning
    var output: OutputFormat = .table

    static let name: String = "check disk"
    static let summary: String = "Test whether the disk of a directory is fast enough for etcd"
    static let discussion: String = """
        The command needs no controller. It appends entries of \(DiskTrial.entrySize) bytes and calls fdatasync after
        each one, as etcd does with its write-ahead log. Then it writes large blocks to measure the throughput.

        The limits are those of etcd's FAQ and hardware recommendations: \(DiskLimits.writes) synced writes a second,
        99 % of the syncs in less than \(DiskLimits.syncMilliseconds) ms, and \(DiskLimits.megabytes) MB/s.
        With too few samples, the result is Unknown. So is a good result of the syncs on btrfs and ZFS, which may skip
        the syncs of a file without a name.

        The command writes one such file, which disappears when the command ends or is killed. It opens no existing
        file. The test slows down members that use the same disk, and can cause an election.
        """
    static let operands: [Operand<CheckDiskCommand>] = [
        Operand("DIRECTORY", \.directory, "Existing directory on the disk to test")
    ]
    static let options: [CommandOption<CheckDiskCommand>] = [
        CommandOption("duration", \.duration, "Time after which each of the two tests starts no further write"),
        CommandOption("size", \.size, "Maximum size of the file"),
        CommandOption(
            "fail-on", \.threshold, only: [.never, .warning],
            "When to exit with code 3; a missed limit and an unknown result are warnings"),
        CommandOption(
            "output", short: "o", \.output, only: [.table, .json, .yaml], "Output format; use json or yaml in scripts"),
    ]
    static let examples: [CommandExample] = [
        CommandExample("lodestone check disk /var/lib/etcd", "Test the disk before etcd uses it."),
        CommandExample(
            "lodestone check disk /mnt/data --duration 1m --size 2Gi -o json", "Test with more data and print JSON."),
    ]
    static let exitCodes: [ExitCode] = [.findings]

    func complaint() -> String? {
        guard duration > .zero else { return "--duration: \(duration.argument) is not valid; use a time such as 10s" }
        let least: ByteCount = ByteCount(Int64(DiskJudge.fewestBytes))
        let advice: String = LikelyValue.advice(
            size.bytes < 1024 ? LikelyValue.size(withoutUnit: size) : nil, or: "use at least \(least)")
        return size < least ? "--size: \(size) is too small; \(advice)" : nil
    }

    var endsWithVerdict: Bool { true }

    func run(in session: Session) async throws -> ExitCode {
        let path: String = session.path(directory)
        let figures: DiskFigures
        do {
            figures = try await BlockingTask.run { try measure(path) }
        } catch let error as SystemError {
            throw CommandFailure("\(path): \(Self.problem(error))")
        }
        try Task.checkCancellation()
        let report: DiskReport = DiskReport(directory: path, figures: figures)
        if output.isDocument {
            try session.console.write(output.text(of: report.document))
        } else {
            for line in report.lines(session.console.paint) { try session.console.print(line) }
        }
        return threshold == .never || DiskJudge(figures).verdict == .healthy ? .success : .findings
    }

    private func measure(_ path: String) throws -> DiskFigures {
        let trial: DiskTrial = try DiskTrial(in: path)
        let fileSystem: String? = trial.fileSystem
        let bytes: Int = Int(size.bytes)
        if let refusal = DiskJudge.refusal(fileSystem: fileSystem, free: try trial.freeSpace(), size: bytes) {
            throw CommandFailure("\(path): \(refusal)")
        }
        let log: (syncs: [Duration], elapsed: Duration) = try trial.writeLog(upTo: DiskTrial.logSize, for: duration)
        let bulk: (bytes: Int, elapsed: Duration) = try trial.writeBulk(upTo: bytes, for: duration)
        return DiskFigures(
            fileSystem: fileSystem, syncs: log.syncs, logTime: log.elapsed, bulkBytes: bulk.bytes,
            bulkTime: bulk.elapsed)
    }

    private static func problem(_ error: SystemError) -> String {
        switch error.code {
        case ENOENT: "no such directory; create it, or name another directory on the same disk"
        case ENOTDIR: "not a directory; name a directory on the disk to test"
        case EACCES, EPERM: "the directory is not writable; run the command as the user of etcd"
        case EROFS: "the directory is not writable, because its file system is read-only"
        case ENOSPC, EDQUOT: "too little free space; free some, or use a smaller --size (\(error.reason))"
        default: "the test failed; check the disk and the log of the kernel (\(error.call): \(error.reason))"
        }
    }
}
