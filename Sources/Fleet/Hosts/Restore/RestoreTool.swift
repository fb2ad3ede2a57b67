import Glibc
import Model
import System

/// The tool of etcd that creates a data directory from a snapshot.
///
/// It is `etcdutl` since etcd 3.5, and `etcdctl` before. Both verify the SHA-256 at the end of the snapshot.
public struct RestoreTool: Sendable, Equatable {
    /// The absolute path of the program.
    public var path: String

    /// Finds the tool for an etcd binary in the directory of the binary.
    ///
    /// - Throws: `restoreToolMissing` if there is none.
    public init(beside binary: EtcdBinary) throws(NodeError) {
        let directory = LocalFiles.parent(binary.path)
        let candidates = Self.names(for: binary.version).map { "\(directory)/\($0)" }
        guard let found = candidates.first(where: { access($0, X_OK) == 0 && !LocalFiles.isDirectory($0) }) else {
            throw .restoreToolMissing(version: binary.version, searched: candidates)
        }
        path = found
    }

    /// The programs that can restore a snapshot for a version, the best one first.
    ///
    /// etcd 3.5 has two, and 3.6 removed `etcdctl snapshot restore`.
    static func names(for version: String) -> [String] {
        guard let version = EtcdVersion(version) else { return ["etcdutl"] }
        return switch (version.major, version.minor) {
        case (...2, _), (3, ...4): ["etcdctl"]
        case (3, 5): ["etcdutl", "etcdctl"]
        default: ["etcdutl"]
        }
    }
}
