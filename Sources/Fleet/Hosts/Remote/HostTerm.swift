import Model
import Synchronization
import System

/// The highest term of a controller that gave orders to this machine, stored on disk.
///
/// Of several controllers, one is elected for each term. A former one that does not know of the election yet can then do
/// nothing any more.
final class HostTerm: Sendable {
    private let path: String
    private let seen: Mutex<Int64>

    /// Reads the stored term.
    ///
    /// - Throws: `NodeError` if the file cannot be read, `HostError` if it is damaged.
    init(below root: MemberDirectory) throws {
        path = "\(root.path)/.term"
        let text = try LocalFiles.read(path).map { String(decoding: $0, as: UTF8.self) } ?? "0"
        guard let number = Int64(text.filter { !$0.isWhitespace }) else {
            throw HostError(
                .failed, host: LocalHost.localName,
                "\(path) is damaged; write the term of the present controller into it, or 0 if there is only one")
        }
        seen = Mutex(number)
    }

    /// Checks the term of an order; without one, it is 0.
    ///
    /// - Throws: `HostError` (`outdated`) for an older term than the last one, `NodeError` if it cannot be stored.
    func accept(_ term: Int64?) throws {
        let term = term ?? 0
        try seen.withLock { seen in
            guard term >= seen else {
                throw HostError(
                    .outdated, host: "",
                    "it takes orders of the controller of term \(seen), and no more of term \(term)")
            }
            guard term > seen else { return }
            try LocalFiles.makeDirectory(LocalFiles.parent(path))
            try LocalFiles.update(path, with: Array("\(term)\n".utf8))
            seen = term
        }
    }
}
