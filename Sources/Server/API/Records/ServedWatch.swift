import Model
import Store
import Synchronization
import Transport

/// One client's watch: changes of the store as lines of JSON, until the client leaves or the watch ends.
///
/// A task sends the initial state and missed changes. When the stream is up to date, it registers as a receiver at the
/// store, and needs no task and no timer while nothing changes. If the client reads too slowly, a task takes over again
/// and waits for the client.
///
/// For the progress of change logs, watches without a name share ten updates a second.
///
/// A watch ends about a second after its user loses the right to it.
final class ServedWatch: WatchReceiver {
    struct Options: Sendable {
        /// Whether the watch starts with the current state, which is encoded for this stream alone.
        let beginsWithPresent: Bool
        /// Whether to send a bookmark at the end of the initial state.
        let marksInitialEvents: Bool
        let sendsBookmarks: Bool
        let timeout: Duration?
    }

    private struct State {
        /// The revision up to which all events are sent; nil until the initial state is complete.
        var position: Int64?
        var hasWritten = false
        /// Whether other streams send the same lines.
        var isShared: Bool
        var writer: HTTPStreamWriter?
        /// The end of the watch.
        ///
        /// The timeout starts after the initial state, because a watch without it would be useless.
        var deadline: ContinuousClock.Instant?
        var nextBookmark: ContinuousClock.Instant
    }

    /// The time between bookmarks when nothing else happens; Kubernetes also sends one a minute.
    private static let bookmarkInterval = Duration.seconds(60)

    private let watch: RecordWatch
    private let lines: WatchLineWriter
    private let board: WatchBoard
    private let marksInitialEvents: Bool
    private let sendsBookmarks: Bool
    private let timeout: Duration?
    private let state: Mutex<State>

    init(_ watch: RecordWatch, _ lines: WatchLineWriter, _ options: Options, board: WatchBoard) {
        self.watch = watch
        self.lines = lines
        self.board = board
        marksInitialEvents = options.marksInitialEvents
        sendsBookmarks = options.sendsBookmarks
        timeout = options.timeout
        state = Mutex(State(isShared: !options.beginsWithPresent, nextBookmark: .now + Self.bookmarkInterval))
    }

    var body: HTTPServerStream {
        HTTPServerStream(
            heartbeat: [UInt8(ascii: "\n")], closed: { self.close() }, produce: { await self.catchUp($0) })
    }

    // MARK: With a task

    /// Sends all available events, and then registers the stream as a receiver at the store.
    private func catchUp(_ writer: HTTPStreamWriter) async -> HTTPStreamTurn {
        board.add(self)
        let position = state.withLock { state in
            state.writer = writer
            return state.position
        }
        var iterator = position.map { watch.iterator(after: $0) } ?? watch.makeAsyncIterator()
        do {
            while true {
                while let event = try await iterator.nextPresent() {
                    let line = state.withLock { state -> [UInt8] in self.line(for: event, &state) }
                    guard !line.isEmpty else { continue }
                    try await writer.write(line)
                }
                guard !Task.isCancelled else { return .finished }
                state.withLock { state in
                    state.position = iterator.position
                    state.deadline = state.deadline ?? timeout.map { .now + $0 }
                }
                switch iterator.park(self) {
                case .parked: return .idle
                case .newer: continue
                case .ended: return .finished
                }
            }
        } catch let error as StoreError {
            // The stream ends with this line. If it cannot be written, the stream ends without it.
            try? await writer.write(WatchLineWriter.line(APIStatus(error)))
        } catch {
            // The client has left or the server stops, so no error can be sent.
        }
        return .finished
    }

    // MARK: Without a task

    func receive(_ events: [RecordWatchEvent], after former: Int64, upTo revision: Int64) {
        let behind = state.withLock { state -> Int64? in
            state.position = former
            guard let writer = state.writer else { return nil }
            // Events are written one by one: all streams share their bytes, and the limit of the queue applies to each
            // event.
            for event in events {
                var next = state
                let line = line(for: event, &next)
                do throws(HTTPStreamEnded) {
                    if !line.isEmpty, try !writer.tryWrite(line) { return state.position }
                } catch {
                    // The stream is closed by the server.
                    return nil
                }
                next.position = event.revision
                state = next
            }
            state.position = revision
            return nil
        }
        guard let behind else { return }
        watch.unpark()
        fellBehind(after: behind)
    }

    func fellBehind(after revision: Int64) {
        let writer = state.withLock { state in
            state.position = revision
            return state.writer
        }
        writer?.proceed()
    }

    func watchEnded() {
        state.withLock(\.writer)?.end()
    }

    /// Ends the stream if its timeout has passed, and requests a bookmark if one is due.
    func tick(at now: ContinuousClock.Instant) {
        let (ended, isDue) = state.withLock { state in
            let isOver = state.deadline.map { $0 <= now } == true
            let isDue = sendsBookmarks && state.nextBookmark <= now
            if isDue { state.nextBookmark = now + Self.bookmarkInterval }
            return (isOver ? state.writer : nil, isDue)
        }
        if isDue { watch.askBookmark() }
        ended?.end()
    }

    private func close() {
        watch.unpark()
        board.remove(self)
    }

    // MARK: Lines

    /// Returns the line for an event; empty for a bookmark that the client did not request.
    private func line(for event: RecordWatchEvent, _ state: inout State) -> [UInt8] {
        switch event {
        case .added(let record): return line(.added, record, &state)
        case .modified(let record, from: _): return line(.modified, record, &state)
        case .deleted(let record): return line(.deleted, record, &state)
        case .bookmark(let revision): return sendsBookmarks ? lines.bookmark(revision) : []
        case .complete(let revision):
            state.isShared = true
            guard marksInitialEvents else { return [] }
            return lines.bookmark(revision, annotations: ["k8s.io/initial-events-end": "true"])
        }
    }

    private func line(_ type: WatchLineWriter.EventType, _ record: Record, _ state: inout State) -> [UInt8] {
        defer { state.hasWritten = true }
        return lines.line(type, record, isFirst: !state.hasWritten, isShared: state.isShared)
    }
}
