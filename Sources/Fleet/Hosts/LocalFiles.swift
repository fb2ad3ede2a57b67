import Glibc
import Model
import System

/// File operations for the homes of members.
typealias LocalFiles = Files<NodeError>

extension LocalFiles {
    /// Replaces the few bytes of a file, also on a full disk.
    ///
    /// If there is no space for a second file, the bytes are written over the old ones, which needs none.
    static func update(_ path: String, with bytes: [UInt8]) throws(NodeError) {
        do throws(NodeError) {
            try replace(path, with: bytes)
        } catch {
            guard error.isFullDisk, hasContent(path) else { throw error }
            try overwrite(path, with: bytes)
        }
    }

    /// The time of the last change of a file; nil if it does not exist.
    static func modified(_ path: String) -> Timestamp? {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        return Timestamp(secondsSinceEpoch: Int64(status.st_mtim.tv_sec))
    }
}

extension NodeError: SystemFailure {
    /// Whether a file could not be written because the disk is full.
    var isFullDisk: Bool {
        guard case .system(_, _, let code) = self else { return false }
        return code == ENOSPC || code == EDQUOT
    }
}

extension NodeError {
    init(_ error: SystemError) { self = .system(call: error.call, path: error.path, code: error.code) }
}
