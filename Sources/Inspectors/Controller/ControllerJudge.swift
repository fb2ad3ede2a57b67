package import Model

extension FindingCode {
    /// The disk with the controller's data directory is full.
    package static let controllerDiskFull: FindingCode = "ControllerDiskFull"
    /// The disk with the controller's data directory has less than a tenth of its space and less than 1 GiB free.
    package static let controllerDiskNearlyFull: FindingCode = "ControllerDiskNearlyFull"
    /// The controller uses nine tenths of the files that it may open, or all of them.
    package static let controllerFilesShort: FindingCode = "ControllerFilesShort"
    /// The controller's store refuses writes, or does not complete them.
    package static let recordsNotStored: FindingCode = "RecordsNotStored"
    /// The controller cannot read its store.
    package static let recordsUnreadable: FindingCode = "RecordsUnreadable"
    /// The controller cannot store the status of a cluster; a finding about the controller has the cause.
    package static let statusNotStored: FindingCode = "StatusNotStored"

    /// Whether the finding means that the controller cannot change its records.
    package var stopsStoring: Bool {
        [.controllerDiskFull, .recordsNotStored, .recordsUnreadable, .recordsFull].contains(self)
    }
}

/// Judges what a controller has measured about itself.
package struct ControllerJudge: Sendable {
    /// With less free space in bytes, the records cannot grow.
    private static let leastSpace: Int = 4 << 20
    private static let ampleSpace: Int = 1 << 30
    private static let consequence: String = "no record can change, so no cluster is repaired or backed up"

    private let directory: String
    private let processID: Int32
    /// The name of one of several controllers, whose full disk `ControllerUnfit` reports; nil for a single one.
    private let name: String?
    /// The space of the data directory's file system in bytes; nil if it is unknown.
    package var disk: (available: Int, total: Int)?
    /// The number of open files, and their limit; nil if they are unknown.
    package var files: (open: Int, limit: Int)?
    package var writeFailure: String?
    package var readFailure: String?

    package init(directory: String, processID: Int32, name: String? = nil) {
        self.directory = directory
        self.processID = processID
        self.name = name
    }

    /// A file system that reports no size, as some do through FUSE, is not full.
    package var isDiskFull: Bool { disk.map { $0.total > 0 && $0.available < Self.leastSpace } ?? false }

    package var findings: [Finding] { [diskFinding, storeFinding, filesFinding].compactMap(\.self) }

    private var subject: String { name.map { "controller \"\($0)\"" } ?? "the controller" }

    private var diskFinding: Finding? {
        guard let disk, isDiskFull || disk.available < min(disk.total / 10, Self.ampleSpace) else { return nil }
        let figures: String =
            "\(ByteCount(Int64(disk.available)).rounded) of \(ByteCount(Int64(disk.total)).rounded) free at \(directory)"
        let usage: ShellCommand = "du -xh -d 1 \(directory)"
        let remedy: Remedy =
            "Enlarge that disk, or delete other files on it, but nothing in the data directory. To see what the controller uses, run \(usage). No restart is needed."
        guard isDiskFull else {
            return Finding(
                .controllerDiskNearlyFull, .warning,
                "the disk of \(subject) is nearly full (\(figures)); when it is full, repairs and backups stop",
                remedy: remedy)
        }
        guard name == nil else { return nil }
        return Finding(
            .controllerDiskFull, .critical, "the disk of \(subject) is full (\(figures)): \(Self.consequence)",
            remedy: remedy)
    }

    private var storeFinding: Finding? {
        let remedy: Remedy =
            "Correct the reported cause at the store in \(directory); the controller then continues by itself. If the file is damaged or lost, restore the controller from its own backup."
        if let readFailure {
            return Finding(
                .recordsUnreadable, .critical,
                "\(subject) cannot read its records, so the report may be out of date (\(readFailure))", remedy: remedy)
        }
        guard let writeFailure, !isDiskFull else { return nil }
        return Finding(
            .recordsNotStored, .critical, "\(subject) cannot write to its store: \(Self.consequence) (\(writeFailure))",
            remedy: remedy)
    }

    private var filesFinding: Finding? {
        guard let files, files.open >= files.limit - files.limit / 10 else { return nil }
        let wanted: Int = max(65536, files.limit * 2)
        let raise: ShellCommand = "sudo prlimit --pid \(processID) --nofile=\(wanted)"
        return Finding(
            .controllerFilesShort, files.open >= files.limit ? .critical : .warning,
            "\(subject) has \(files.open) of at most \(files.limit) files open; at the limit, new connections and "
                + "backups fail",
            remedy: "Run \(raise) on its machine. To keep that limit, set LimitNOFILE=\(wanted) in its systemd unit.")
    }
}
