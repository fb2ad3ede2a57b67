import Crypto
import Etcd
import Glibc
public import Model
import System

/// An error while a backup is made, found, verified or deleted.
public struct ArchiveError: RetryAdvice, Sendable, Equatable, CustomStringConvertible {
    /// The kind of the failure.
    ///
    /// Callers decide on the code, never on the text.
    public enum Code: String, Sendable, Equatable {
        /// An object with this name already exists. Stored objects are never overwritten.
        case exists
        /// No object has this name.
        case notFound
        /// A name contains characters that some storages do not support.
        case invalidName
        /// The storage has no free space.
        case storageFull
        /// The storage refused to read, write, list or delete.
        case storageUnavailable
        /// The storage does not permit this operation to this user.
        case accessDenied
        /// The settings of the storage are wrong: the region, the bucket or the local clock.
        case misconfigured
        /// The storage refuses to delete the object before a date.
        case locked
        /// The member's stream ended before the snapshot was complete.
        case incomplete
        /// The member's stream stayed open but sent no data for too long.
        case stalled
        /// The snapshot arrived, but its checksum is wrong or it is not a valid database.
        case damaged
        /// The HashKV of the snapshot differs from that of the member it was taken from.
        case hashMismatch
        /// The manifest cannot be read, or belongs to another cluster.
        case invalidManifest
        /// The stored bytes do not match the manifest.
        case contradiction
        /// The bytes are encrypted with a key that is not available. The bytes may be valid.
        case keyMissing
        /// The available key has the right name, but the bytes were encrypted with another key.
        case wrongKey
        /// An entry of the keys is not a valid key, or names a key that does not exist.
        case invalidKey
        /// The location belongs to another cluster.
        case fenced
        /// The file is in a form that cannot be read. It may be valid.
        case unsupportedForm
        /// A newer version of Lodestone has written the object in a format that this one cannot read.
        case laterFormat
    }

    public let code: Code
    /// The backup, object or location that has the problem, as messages name it.
    public let subject: String
    /// The problem, as a clause without a full stop.
    public let detail: String
    /// The remedy, as a clause without a full stop.
    public let remedy: String
    /// The pause that the storage has asked for; nil if it has named none.
    public internal(set) var retryAfter: Duration?
    /// The segment of the change log that could not be read; nil if the error has another cause.
    package internal(set) var segment: LogSegmentName?
    /// A stored revision that the cluster lacks, because it has another history; nil if the error has another cause.
    package internal(set) var lostRevision: Int64?
    /// Whether a person must choose the incarnation.
    package internal(set) var needsIncarnation: Bool = false
    /// Whether a server has answered that it will not serve this request, so that it is not just down or busy.
    var isRefusal: Bool = false
    /// Whether the object is in an archive tier, from which it must be retrieved first.
    var isArchived: Bool = false

    /// Creates an error.
    ///
    /// Without a `remedy` it gets the standard remedy of its code.
    public init(_ code: Code, _ subject: String, _ detail: String, remedy: String? = nil) {
        self.code = code
        self.subject = subject
        self.detail = detail
        self.remedy = remedy ?? Self.remedy(for: code)
    }

    /// A sentence with the subject, the problem and the remedy.
    public var description: String { "\(subject): \(detail); \(remedy)." }

    /// Whether a retry may succeed without any action by a person.
    public var isRetryable: Bool {
        switch code {
        case .incomplete, .stalled, .storageUnavailable, .storageFull, .damaged: true
        case .exists, .notFound, .invalidName, .accessDenied, .misconfigured, .locked, .hashMismatch, .invalidManifest,
            .contradiction, .keyMissing, .wrongKey, .invalidKey, .fenced, .unsupportedForm, .laterFormat:
            false
        }
    }

    /// Whether other objects of the same storage may be readable.
    package var mayBeOfOneObject: Bool {
        [
            .contradiction, .notFound, .accessDenied, .storageUnavailable, .invalidManifest, .unsupportedForm,
            .laterFormat,
        ]
        .contains(code)
    }

    /// Why the object cannot be restored, if this is the error of reading it.
    package var gapCause: GapCause {
        switch code {
        case .notFound: .missing
        case .contradiction, .invalidManifest, .damaged: .damaged
        case .keyMissing, .wrongKey, .invalidKey: .keyMissing
        default: isArchived ? .archived : .unreadable
        }
    }

    private static func remedy(for code: Code) -> String {
        switch code {
        case .exists: "use another name, or delete the existing backup first"
        case .notFound: "list the stored backups and choose one of them"
        case .invalidName: "use only letters, digits, `-`, `_` and `.`, and do not start with `.`"
        case .storageFull: "free space there, keep fewer backups, or use another storage"
        case .storageUnavailable: "check that the storage exists, is mounted and is writable for this user"
        case .accessDenied: "check the access keys in the storage's Secret and the permissions of their user"
        case .misconfigured: "correct the settings of the storage"
        case .locked: "delete it after the lock ends"
        case .incomplete, .stalled: "nothing was stored; the backup is retried, from another member if possible"
        case .damaged: "nothing was stored; the backup is retried; if this error repeats, check the member's disk"
        case .hashMismatch: "nothing was stored; run a consistency inspection of the cluster"
        case .invalidManifest: "the backup stays in the storage, and retention ignores it"
        case .contradiction: "do not restore from it; use another backup"
        case .keyMissing:
            "add the key with this name to the keys again; the backup itself is not damaged"
        case .wrongKey: "use the key that had this name when the backup was made"
        case .invalidKey: "create keys with `lodestone backup key new`; the entry `current` names the key to use"
        case .unsupportedForm: "use a file written by `etcdctl snapshot save`"
        case .laterFormat: "upgrade Lodestone on this machine"
        case .fenced: "set another location for this cluster's backups; the backups at this location are not changed"
        }
    }

    /// Converts the error of a database file.
    ///
    /// The subject replaces the path, which is often a temporary file.
    init(_ error: DatabaseError, _ subject: String) {
        let place = error.page.map { "page \($0) of the database: " } ?? ""
        let code: Code =
            switch error.code {
            case .unreadable, .inUse, .cancelled: .storageUnavailable
            case .notADatabase, .damaged, .trailerMissing, .trailerMismatch, .revisionCompacted, .revisionInFuture:
                .damaged
            }
        self.init(code, subject, place + error.detail)
    }

    /// Converts the error of an encrypted stream.
    init(_ error: SealingError, _ subject: String) {
        let code: Code =
            switch error {
            case .wrongKey: .wrongKey
            case .laterFormat: .laterFormat
            case .notSealed, .damagedHeader, .damagedSegment, .truncated: .contradiction
            }
        self.init(code, subject, error.description)
    }

    /// The error for an object, such as "the manifest", whose format is later than those that this version reads.
    static func laterFormat(_ format: some BinaryInteger, of object: String, _ subject: String) -> ArchiveError {
        ArchiveError(.laterFormat, subject, "\(object) has format \(format), which needs a newer version of Lodestone")
    }

    /// Converts the error of a system call on a path.
    static func system(_ what: String, _ path: String, errno code: Int32) -> ArchiveError {
        let reason = SystemError.text(code, at: path)
        return switch code {
        case ENOSPC, EDQUOT: ArchiveError(.storageFull, path, "\(what) failed: \(reason)")
        case ENOENT: ArchiveError(.notFound, path, "\(what) failed: \(reason)")
        case EEXIST: ArchiveError(.exists, path, "\(what) failed: \(reason)")
        default: ArchiveError(.storageUnavailable, path, "\(what) failed: \(reason)")
        }
    }
}

extension DatabaseError {
    /// The error for a caller of the archive: a `CancellationError`, or an `ArchiveError` about a subject.
    package func converted(for subject: String) -> any Error {
        code == .cancelled ? CancellationError() : ArchiveError(self, subject)
    }
}
