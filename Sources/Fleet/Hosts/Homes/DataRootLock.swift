import System

/// The lock for all members below a data root.
///
/// Only one controller can hold it, also if a symbolic link leads to the same directory. The kernel releases it if that
/// controller ends.
public final class DataRootLock: Sendable {
    private let lock: StartLock

    /// Takes the lock, and creates the directory if it is missing.
    ///
    /// - Throws: `rootInUse` if another controller holds the lock.
    public init(_ root: MemberDirectory) throws(NodeError) {
        try LocalFiles.makeDirectory(root.path)
        do throws(NodeError) {
            lock = try StartLock(root)
        } catch .locked {
            throw .rootInUse(directory: root.path)
        }
    }
}
