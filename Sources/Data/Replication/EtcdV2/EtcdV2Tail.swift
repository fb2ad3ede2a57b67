import Model

internal import Etcd

/// Follows the changes of a v2 store from an index on, including those of hidden nodes.
///
/// A stream delivers the visible changes as they happen. Each index that the stream skips is read from the history of
/// the store, which also shows hidden nodes. Neither of them shows renewed times to live or internal data of etcd.
/// Every change is delivered once and in order.
struct EtcdV2Tail: Sendable {
    enum Item: Sendable {
        case change(EtcdV2Event)
        /// There is no other change up to this index.
        case quiet(UInt64)
        /// The store has reached this index.
        case head(UInt64)
        /// The store does not answer. The request is retried.
        case away(EtcdV2Error)
    }

    /// A message of the stream's reader or of the index poller.
    private enum Arrival: Sendable {
        case events([EtcdV2Event])
        case head(UInt64)
    }

    let client: EtcdV2Client
    let sourceID: ClusterID
    let options: EtcdV2Replication.Options
    let mailbox: EtcdV2Mailbox<Item>

    /// The position in the changes.
    ///
    /// `delivered` is the index of the last delivered change, `quiet` the index up to which there is no other change,
    /// and `lastSign` the time of the last answer.
    private struct Position {
        var delivered: UInt64
        var quiet: UInt64
        var lastSign = ContinuousClock.now

        var next: UInt64 { max(delivered, quiet) + 1 }
    }

    /// Follows the changes until it is cancelled or fails.
    ///
    /// The mailbox receives the error.
    func run(after index: UInt64) async {
        var position = Position(delivered: index, quiet: index)
        while !Task.isCancelled {
            do {
                try await follow(&position)
            } catch let error as EtcdV2Error where error.isTransient {
                client.turnAway(from: error.endpoint)
                guard ContinuousClock.now - position.lastSign < options.patience else { return mailbox.fail(error) }
                await mailbox.put([.away(error)], byteCount: 0)
                // If the sleep is cancelled, the loop ends.
                try? await Task.sleep(for: .milliseconds(200))
            } catch {
                return mailbox.fail(error)
            }
        }
    }

    private func follow(_ position: inout Position) async throws {
        let watch = try await client.changes()
        guard watch.clusterID == sourceID else {
            throw ReplicationError(
                .diverged, watch.endpoint, "it belongs to another cluster than at the start of the migration",
                remedy: "use only endpoints of one cluster")
        }
        position.lastSign = .now
        await mailbox.put([.head(watch.index)], byteCount: 0)
        // No stream repeats these changes, so a silence must last longer before it counts.
        while position.next <= watch.index { try await readHistory(&position, grace: options.grace * 16) }
        let inbox = EtcdV2Mailbox<Arrival>(limit: 64 << 20)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { await read(watch, into: inbox) }
            group.addTask { await pollIndex(into: inbox) }
            while !Task.isCancelled {
                await inbox.wait()
                try await take(try inbox.take(), &position, inbox)
            }
        }
    }

    /// Delivers the received events, and the events between them from the history.
    private func take(
        _ arrivals: [Arrival], _ position: inout Position, _ inbox: EtcdV2Mailbox<Arrival>
    ) async throws {
        var head: UInt64 = 0
        var hasEvents = false
        position.lastSign = .now
        for arrival in arrivals {
            switch arrival {
            case .head(let index): head = max(head, index)
            case .events(let events):
                hasEvents = true
                for event in events where event.index > position.delivered {
                    while event.index > position.next {
                        let between = try await client.knownEvent(from: position.next)
                        guard between.index < event.index else { break }
                        await deliver(between, &position)
                    }
                    await deliver(event, &position)
                }
            }
        }
        guard head > 0 else { return }
        await mailbox.put([.head(head)], byteCount: 0)
        // A client changed a node that the stream does not show. The events of the stream are delivered first.
        while !hasEvents, head >= position.next, inbox.isEmpty, !Task.isCancelled {
            try await readHistory(&position, grace: options.grace)
        }
    }

    /// Delivers one change from the history, or records that there is none.
    private func readHistory(_ position: inout Position, grace: Duration) async throws {
        let found = try await client.historyEvent(from: position.next, grace: grace)
        if let event = found.event {
            await deliver(event, &position)
        } else if found.index >= position.next {
            position.quiet = found.index
            await mailbox.put([.quiet(found.index)], byteCount: 0)
        } else {
            // This member is behind the member that answered before.
            try await Task.sleep(for: .milliseconds(20))
        }
    }

    private func deliver(_ event: EtcdV2Event, _ position: inout Position) async {
        position.delivered = event.index
        await mailbox.put([.change(event)], byteCount: event.byteCount)
    }

    private func read(_ watch: EtcdV2Watch, into inbox: EtcdV2Mailbox<Arrival>) async {
        do {
            while let events = try await watch.nextBatch() {
                await inbox.put([.events(events)], byteCount: events.reduce(0) { $0 + $1.byteCount })
            }
            inbox.fail(
                EtcdV2Error(.unavailable, "the member closed the stream of changes", endpoint: watch.endpoint))
        } catch {
            inbox.fail(error)
        }
    }

    /// Reads the index of the store repeatedly, sometimes with a quorum to detect a member that is cut off from the
    /// others.
    private func pollIndex(into inbox: EtcdV2Mailbox<Arrival>) async {
        var round = 0
        while !Task.isCancelled {
            do {
                try await Task.sleep(for: options.interval)
                round += 1
                let answer = try await client.index(isQuorum: round % 10 == 0)
                await inbox.put([.head(answer.index)], byteCount: 0)
            } catch is CancellationError {
                return
            } catch {
                return inbox.fail(error)
            }
        }
    }
}
