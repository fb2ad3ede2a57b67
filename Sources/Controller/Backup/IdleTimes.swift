import ControllerRuntime
import Model
import Synchronization
import System
import Threads

/// Keeps in one file until when idle clusters had no change, because they store no segments and are rarely written.
///
/// After a crash, the changes that are caught up are known to be later, so the idle time can still be restored by time.
/// Each entry stays true for ever. A file that is old, missing or damaged only leaves more times unknown.
final class IdleTimes: Component {
    private struct Entry {
        let revision: Int64
        let time: Timestamp
        /// When this process has got it.
        let noted: ContinuousClock.Instant = .now
    }

    /// The first line; each further one has the name of a log, a revision and seconds since 1970.
    private static let header: Substring = "idle-times 1"
    /// After this time, the record of a cluster has been written with the time of an entry, or is gone.
    private static let lifetime: Duration = .seconds(900)

    let name: String = "idle times"
    private let path: String
    private let entries: Mutex<[String: Entry]>
    private let notes: AsyncStream<Void>
    private let noted: AsyncStream<Void>.Continuation

    init(in directory: String) {
        path = directory + "/idle-times"
        (notes, noted) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        entries = Mutex(Self.entries(in: (try? File.read(path, upTo: 16 << 20)) ?? []))
    }

    /// Writes each note at once, because the status promises its time; a fleet's notes share a write every ten seconds.
    func run() async {
        for await _ in notes {
            let count: Int = entries.withLock { entries in
                entries = entries.filter { .now - $0.value.noted < Self.lifetime }
                return entries.count
            }
            // The store reports a disk that fails, and the next round tries again.
            if (try? await write()) == nil { noted.yield() }
            guard (try? await Task.sleep(for: .seconds(min(max(count, 1), 10)))) != nil else { return }
        }
    }

    /// Notes that no change had followed a revision at a time.
    func note(_ revision: Int64, at time: Timestamp, in log: String) {
        entries.withLock { $0[log] = Entry(revision: revision, time: time.wholeSeconds) }
        noted.yield()
    }

    /// A time before all changes that follow a revision; nil if none is known, or if the clock was set back.
    func time(beforeChangesAfter revision: Int64, in log: String) -> Timestamp? {
        entries.withLock { $0[log] }.flatMap { $0.revision <= revision && $0.time <= .now ? $0.time : nil }
    }

    func write() async throws {
        let lines: [String] = entries.withLock { $0 }.map { "\($0) \($1.revision) \($1.time.secondsSinceEpoch)\n" }
        let bytes: [UInt8] = Array("\(Self.header)\n\(lines.joined())".utf8)
        try await BlockingTask.run { [path] in try File.write(bytes, through: "\(path).new", to: path) }
    }

    private static func entries(in bytes: [UInt8]) -> [String: Entry] {
        let lines: [Substring] = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
        guard lines.first == header else { return [:] }
        var found: [String: Entry] = [:]
        for words in lines.map({ $0.split(separator: " ") }) where words.count == 3 {
            guard let revision = Int64(words[1]), let seconds = Int64(words[2]) else { continue }
            found[String(words[0])] = Entry(revision: revision, time: Timestamp(secondsSinceEpoch: seconds))
        }
        return found
    }
}
