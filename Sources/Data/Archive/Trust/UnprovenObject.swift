package import Model

/// Something in a storage that a reader with keys does not use, because anyone who may write there can have added it.
package struct UnprovenObject: Sendable, Equatable {
    package enum Kind: Sendable, Equatable {
        /// An unencrypted backup with this name.
        case backup(String)
        /// Unencrypted segments that follow each other.
        case segments(StorageContents.Segment)
        /// Marks that would withdraw something, by their paths below the incarnation.
        case marks([String])
    }

    package let cluster: ClusterIncarnation
    package let kind: Kind

    /// What to do about unencrypted objects.
    static let remedy: String =
        "if encryption was turned off then, restore without the keys, or give --\(StorageTrust.option) to a command "
        + "with --key-file or to `backup seal`; otherwise find out who writes to the storage"

    var isMark: Bool { if case .marks = kind { true } else { false } }

    /// Whether an object belongs to it.
    func includes(_ key: ObjectKey) -> Bool {
        guard let id = BackupID(objectKey: key), id.cluster == cluster else { return false }
        switch kind {
        case .backup(let name): return id.name == name
        case .marks(let paths): return paths.contains(WithdrawalMarks.path(of: key))
        case .segments(let run):
            guard let segment = LogSegmentName(key: key), !ObjectSealer.isSealed(key) else { return false }
            return run.after <= segment.after && segment.through <= run.through
        }
    }

    /// What is not used and why, as a clause.
    package var problem: String {
        switch kind {
        case .backup(let name):
            return "the backup \(name) is not used, because it is not encrypted although earlier ones are"
        case .segments(let run):
            return "unencrypted segments with \(run.text) are not used, because earlier data is encrypted"
        case .marks(let paths):
            let more: String = paths.count > 1 ? " and \(paths.count - 1) more" : ""
            return "the mark \(paths.first ?? "")\(more) would withdraw data, but is not authenticated, and is ignored"
        }
    }

    /// The error of a caller that needs it.
    package var error: ArchiveError {
        ArchiveError(
            .contradiction, "\(cluster)", problem, remedy: isMark ? "find out who writes to the storage" : Self.remedy)
    }

    /// The problem with its remedy, as a clause.
    package var warning: String { "\(problem) (\(error.remedy))" }
}
