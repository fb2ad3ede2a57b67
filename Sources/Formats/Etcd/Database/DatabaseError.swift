import Glibc
import System

/// A database file that cannot be read or that is damaged.
public struct DatabaseError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The kind of the failure.
    ///
    /// Callers decide on the code, never on the text.
    public enum Code: Sendable, Equatable {
        /// The system could not open or read the file. The value is the errno.
        case unreadable(Int32)
        /// Another process, probably an etcd member, has the file open for writing.
        case inUse
        /// The file is not an etcd database, or has an unsupported format.
        case notADatabase
        /// The file is an etcd database that is not consistent.
        case damaged
        /// The file does not end with a SHA-256 checksum, so its bytes cannot be verified.
        case trailerMissing
        /// The SHA-256 checksum does not match the bytes before it.
        case trailerMismatch
        /// The requested revision is before the compact revision.
        case revisionCompacted
        /// The requested revision is after the latest revision in the file.
        case revisionInFuture
        /// The task that was reading was cancelled.
        case cancelled
    }

    public let code: Code
    /// The path under which the file was opened.
    public let path: String
    /// The damaged page, counted from 0 in units of the file's page size; nil if the problem is not in a single page.
    public let page: UInt64?
    /// The problem, as a clause without a full stop.
    public let detail: String

    init(_ code: Code, path: String, page: UInt64? = nil, _ detail: String) {
        self.code = code
        self.path = path
        self.page = page
        self.detail = detail
    }

    /// A sentence with the file, the page, the problem and the remedy.
    public var description: String {
        let place = page.map { "\(path), page \($0)" } ?? path
        return "\(place): \(detail); \(remedy)."
    }

    /// Whether the bytes of the file are the problem, so that reading them again does not help.
    public var isDamage: Bool {
        switch code {
        case .damaged, .trailerMissing, .trailerMismatch, .notADatabase: true
        case .unreadable, .inUse, .revisionCompacted, .revisionInFuture, .cancelled: false
        }
    }

    private var remedy: String {
        switch code {
        case .unreadable: "check that the file exists, that this user can read it and that its disk is healthy"
        case .inUse: "take a snapshot of the running member, or stop the member first"
        case .notADatabase: "use a file written by `etcdctl snapshot save`, a backup, or the file snap/db of a member"
        case .damaged, .trailerMismatch: "do not restore from it; use another backup or take a new one"
        case .trailerMissing:
            "take a new snapshot: only the db file of a member has no checksum, a complete snapshot always has one"
        case .revisionCompacted: "use a revision between the compact revision and the latest revision"
        case .revisionInFuture: "use an earlier revision, or the latest"
        case .cancelled: "start the operation again"
        }
    }

    static func unreadable(path: String, doing what: String, errno code: Int32) -> DatabaseError {
        DatabaseError(.unreadable(code), path: path, "\(what) failed: \(SystemError.text(code, at: path))")
    }
}
