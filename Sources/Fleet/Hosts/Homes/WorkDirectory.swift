import System
internal import Threads

/// A directory for files that can be made again.
public struct WorkDirectory: Sendable {
    /// The absolute path.
    public let path: String

    /// Describes a directory; it is not created.
    public init(_ path: String) {
        self.path = path
    }

    /// Creates the directory and its missing parents with mode 0700.
    ///
    /// An existing directory stays unchanged.
    public func make() throws(NodeError) { try LocalFiles.makeDirectory(path) }

    /// The names in the directory; empty if it does not exist.
    public func names() throws(NodeError) -> [String] { try LocalFiles.names(in: path) ?? [] }

    /// Removes the directory with its content.
    ///
    /// A missing directory is not an error.
    public func remove() async throws {
        let path = path
        try await BlockingTask.run { try LocalFiles.removeTree(path) }
    }
}
