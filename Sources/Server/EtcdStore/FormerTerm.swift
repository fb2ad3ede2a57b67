import Glibc
public import Store
import System

/// The term of a single controller whose records were in etcd before.
///
/// Machines remember the newest term and refuse orders of an older one, so the controller continues with a newer one.
/// The term is beside the credentials, which belong to each backup of a controller: without it, a restored controller
/// could give no orders.
public struct FormerTerm {
    private let data: String

    /// The term of the controller with this data directory.
    public init(in data: String) {
        self.data = data
    }

    private var path: String { "\(data)/api/term" }

    /// The term; 0 for a controller whose records were never in etcd.
    public var value: Int64 {
        Int64(String(decoding: (try? File.read(path, upTo: 32))?.prefix { $0 >= 0x30 } ?? [], as: UTF8.self)) ?? 0
    }

    /// Stores a newer term.
    ///
    /// - Throws: `.unavailable` if the file cannot be written.
    public func store(_ term: Int64) throws(StoreError) {
        mkdir("\(data)/api", 0o700)
        do { try File.overwrite(path, with: Array("\(term)\n".utf8), flags: O_CREAT | O_TRUNC) } catch {
            throw .unavailable(path: path, reason: error.reason)
        }
    }
}
