public import Model

/// The reason why the store refused or failed a call; callers switch on it.
public enum StoreError: Error, Sendable, Equatable {
    /// The record does not exist.
    case notFound(RecordID)
    case alreadyExists(RecordID)
    /// The record is not in the state that the caller expected.
    case conflict(RecordID, reason: StoreConflict)
    /// The history no longer holds this revision, or the revision is in the future; list the records again.
    case expired(revision: Int64, oldest: Int64)
    /// The document is not a valid record, whatever the store holds.
    case invalid(RecordID?, reason: String)
    /// The record contradicts other records: the condition of its write does not hold.
    case refused(RecordID, [FieldProblem])
    /// A record was encrypted with a key that is not in the key file.
    case keyMissing(path: String, keyID: String, keyFile: String)
    /// The keys of confidential records cannot be used.
    case badKeys(path: String, reason: String)
    /// The disk is full; nothing was written, and earlier records are intact.
    case full(path: String)
    /// The store's file is damaged, or was not made by lodestone.
    case corrupt(path: String, reason: String)
    /// Another process uses the data directory.
    case locked(path: String, holder: Int32?)
    /// The store is not available: it is closed, or the file system refuses access.
    case unavailable(path: String, reason: String)
}

/// How a record differs from what the caller expected.
public enum StoreConflict: Sendable, Equatable, CustomStringConvertible {
    case stale
    case otherUID(expected: String, found: String)
    case other(String)

    public var description: String {
        switch self {
        case .stale: "the object has been modified; please apply your changes to the latest version and try again"
        case .otherUID(let expected, let found):
            "Precondition failed: UID in precondition: \(expected), UID in object meta: \(found)"
        case .other(let text): text
        }
    }
}

extension StoreError: CustomStringConvertible {
    /// One sentence that names the record or the file, and the remedy; record errors use the wording of Kubernetes.
    public var description: String {
        switch self {
        case .notFound(let id): "\(id.kind.qualifiedPlural) \"\(id.name)\" not found"
        case .alreadyExists(let id): "\(id.kind.qualifiedPlural) \"\(id.name)\" already exists"
        case .conflict(let id, let reason):
            "Operation cannot be fulfilled on \(id.kind.qualifiedPlural) \"\(id.name)\": \(reason)"
        case .expired(let revision, let oldest):
            "too old resource version: \(revision) (\(oldest)); list again and watch from there"
        case .invalid(let id?, let reason): "\(id.kind.name) \"\(id.name)\" is invalid: \(reason)"
        case .invalid(nil, let reason): "The document is invalid: \(reason)"
        case .refused(let id, let problems):
            "\(InvalidRecord(kind: id.kind.name, name: id.name, problems: problems))"
        case .keyMissing(let path, let keyID, let keyFile):
            "Records in \(path) are encrypted with the key \(keyID), which is not in \(keyFile). "
                + "Restore the key file that has this key, or name it with --secrets-key-file. Nothing was changed."
        case .badKeys(let path, let reason): "The key file \(path) cannot be used: \(reason)."
        case .full(let path):
            "The disk is full: \(path) cannot store this change. Earlier records are intact. "
                + "Free disk space, then retry."
        case .corrupt(let path, let reason):
            "The store file \(path) is damaged (\(reason)). It was not changed. Restore a good copy of the file, "
                + "or move it to another directory to start with an empty store."
        case .locked(let path, let holder):
            "The store \(path) is in use by "
                + (holder.map { "process \($0)" } ?? "another process")
                + ". Stop that controller first, or choose another data directory."
        case .unavailable(let path, let reason): "The store \(path) is not available: \(reason)."
        }
    }

    /// The conflict of a write that is based on an older state.
    package static func stale(_ id: RecordID) -> StoreError { .conflict(id, reason: .stale) }

    init(_ error: SQLiteError, path: String) {
        self =
            switch error.reason {
            case .full: .full(path: path)
            case .corrupt: .corrupt(path: path, reason: error.description)
            case .busy: .unavailable(path: path, reason: "another program has locked it: \(error)")
            case .other: .unavailable(path: path, reason: error.description)
            }
    }
}
