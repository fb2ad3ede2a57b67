import Model
import Synchronization
import System

/// When a controller last gave an order to this machine, stored on disk to the hour.
///
/// After a machine was lost, it can be removed, and its members are created again on others. Controllers do not call it
/// any more, so after its return it must not start the old members beside the new ones.
final class LastOrder: Sendable {
    /// How long after the last order the machine may start members without a controller.
    static let limit = Duration.seconds(7 * 86_400)
    private static let precision = Duration.seconds(3600)
    /// Stands for a machine that was removed.
    private static let never = Timestamp(secondsSinceEpoch: 0)

    private let path: String
    /// Nil if no order is known, such as after the upgrade of an agent that did not store it.
    private let time: Mutex<Timestamp?>

    /// Reads the stored time; a file that cannot be read counts as missing.
    init(below root: MemberDirectory) {
        path = "\(root.path)/.last-order"
        let text = (try? LocalFiles.read(path)).map { String(decoding: $0, as: UTF8.self) } ?? ""
        let seconds = Int64(text.filter { !$0.isWhitespace })
        time = Mutex(seconds.map { Timestamp(secondsSinceEpoch: $0) })
    }

    func note(at now: Timestamp = .now) {
        time.withLock { time in
            if let time, now >= time, now - time < Self.precision { return }
            time = now
            store(now)
        }
    }

    /// Decides whether members may start without a controller.
    ///
    /// - Parameters:
    ///   - hasRecord: Whether the controllers have a record of this machine; nil if none answers.
    ///   - now: The current time.
    /// - Returns: Why they must wait, as a clause; nil if they may start.
    func objection(hasRecord: Bool?, at now: Timestamp = .now) -> String? {
        time.withLock { time -> String? in
            if hasRecord == true { return nil }
            if hasRecord == false, time != Self.never {
                // It also counts if no controller answers later.
                time = Self.never
                store(Self.never)
            }
            guard let last = time, last == Self.never || now - last > Self.limit else { return nil }
            let reason =
                last == Self.never
                ? "this machine was removed from its controller"
                : "the last order of a controller is from \(last.wholeSeconds), and other machines may run them"
            return "\(reason); to start them nevertheless, delete \(path) and restart the agent"
        }
    }

    /// Stores a time; after an error, such as a full disk, an order one hour later stores it.
    private func store(_ time: Timestamp) {
        try? LocalFiles.makeDirectory(LocalFiles.parent(path))
        try? LocalFiles.update(path, with: Array("\(time.secondsSinceEpoch)\n".utf8))
    }
}
