import Synchronization

/// The work that waits in the queues of a controller, so that less important work can give way.
public final class Backlog: Sendable {
    /// What waits in one queue.
    public struct Line: Sendable, Equatable {
        /// The work as a plural, such as `checkups`.
        public let work: String
        public let count: Int
        /// For how long the queue has not been empty.
        public let age: Duration

        public init(_ work: String, count: Int, age: Duration) {
            (self.work, self.count, self.age) = (work, count, age)
        }
    }

    /// Work that is due at the same moment waits briefly in any controller.
    private static let grace: Duration = .milliseconds(500)

    private let queues: Mutex<[(rank: Int, isListed: Bool, line: @Sendable () -> Line)]> = Mutex([])

    public init() {}

    /// Adds a queue; the rank 0 goes first.
    ///
    /// A queue that is not listed in ``lines`` is one in which a long wait is no sign of overload.
    public func add(rank: Int, isListed: Bool = true, _ line: @escaping @Sendable () -> Line) {
        queues.withLock { $0.append((rank, isListed, line)) }
    }

    /// Whether work waits that goes before a rank.
    func precedes(_ rank: Int) -> Bool {
        queues.withLock { $0 }.contains { $0.rank < rank && $0.line().age > Self.grace }
    }

    /// The queues in which work waits, the most important one first.
    public var lines: [Line] {
        queues.withLock { $0 }.filter { $0.isListed }.sorted { $0.rank < $1.rank }.map { $0.line() }.filter {
            $0.count > 0
        }
    }
}
