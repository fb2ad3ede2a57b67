import Transport
import Synchronization

/// Knows all snapshots that a process has open at members, and decides when another one, or a defragmentation, may begin.
///
/// A defragmentation stops its member and then waits for the end of each open snapshot, so it must not begin beside one.
///
/// At most four scheduled snapshots run in the fleet by default; those that a comparison repeats at the same time count
/// as one. Above 32 MiB, they slow down when the member's syncs do, if its client port serves metrics. The rate stays
/// at 10 MiB/s or more, and all pauses together take at most 5 minutes. Snapshots of members that are not known to
/// agree run at full speed.
package final class SnapshotRegister: Sendable {
    package enum Purpose: Sendable {
        /// Routine work. It waits like `needed`, and slows down while the member's writes suffer.
        case scheduled
        /// It waits until its member sends no other snapshot, and the register has room.
        case needed
        /// A person or a migration waits for it, so only a running defragmentation delays it.
        case awaited
        case defragmentation

        fileprivate var isLimited: Bool { self == .scheduled || self == .needed }
    }

    /// One place in the register, which ends at the latest when it is released.
    package final class Turn: Sendable {
        package let purpose: Purpose
        fileprivate let register: SnapshotRegister

        fileprivate init(_ purpose: Purpose, in register: SnapshotRegister) {
            (self.purpose, self.register) = (purpose, register)
        }

        deinit { end() }

        /// Whether more urgent work waits, so that a scheduled read must not pause.
        var isPressed: Bool {
            register.hurriedUntil.withLock { .now < $0 }
                || register.entries.withLock { $0.contains { !$0.isOpen && $0.purpose != .scheduled } }
        }

        /// Returns when the work may begin; one task may call it, also repeatedly.
        ///
        /// - Throws: `CancellationError`.
        package func wait() async throws {
            let id: ObjectIdentifier = ObjectIdentifier(self)
            let (admission, signal) = AsyncStream.makeStream(of: Void.self)
            register.change { entries in
                guard let index = entries.firstIndex(where: { $0.id == id && !$0.isOpen }) else {
                    return signal.finish()
                }
                entries[index].signal = signal
            }
            for await _ in admission {}
            try Task.checkCancellation()
        }

        package func end() {
            let id: ObjectIdentifier = ObjectIdentifier(self)
            register.change { $0.removeAll { $0.id == id } }
        }
    }

    private struct Entry {
        let id: ObjectIdentifier
        let member: String
        let purpose: Purpose
        var isOpen: Bool = false
        /// Set while its task waits.
        var signal: AsyncStream<Void>.Continuation?
    }

    private let limit: Int
    private let hurriedUntil: Mutex<ContinuousClock.Instant> = Mutex(.now)
    private let entries: Mutex<[Entry]> = Mutex([])

    /// Creates a register with room for `limit` snapshots that are scheduled or needed.
    package init(limit: Int = 4) { self.limit = limit }

    package var hasRoom: Bool { entries.withLock { $0.count { $0.isOpen && $0.purpose.isLimited } < limit } }

    /// Ends all pauses for some minutes if one of these members is being read, so that its next comparison can begin.
    package func hurry(_ members: [String]) {
        guard entries.withLock({ $0.contains { $0.purpose == .scheduled && members.contains($0.member) } }) else {
            return
        }
        hurriedUntil.withLock { $0 = .now + ReadingPace.longestDelay }
    }

    /// Announces work at the member with a client URL, or at one that is not chosen yet.
    package func turn(_ purpose: Purpose, at member: String = "") -> Turn {
        let turn: Turn = Turn(purpose, in: self)
        entries.withLock { $0.append(Entry(id: ObjectIdentifier(turn), member: member, purpose: purpose)) }
        return turn
    }

    /// Changes the entries, and admits those that may begin, in the order in which they came.
    private func change(_ body: (inout [Entry]) -> Void) {
        let admitted: [AsyncStream<Void>.Continuation] = entries.withLock { entries in
            body(&entries)
            var open: [Entry] = entries.filter(\.isOpen)
            return entries.indices.compactMap { index in
                guard entries[index].signal != nil, admits(entries[index], beside: open) else { return nil }
                entries[index].isOpen = true
                open.append(entries[index])
                return entries[index].signal.take()
            }
        }
        for signal in admitted { signal.finish() }
    }

    private func admits(_ entry: Entry, beside open: [Entry]) -> Bool {
        let own: [Entry] = open.filter { $0.member == entry.member }
        return switch entry.purpose {
        case .awaited: !own.contains { $0.purpose == .defragmentation }
        case .defragmentation: own.isEmpty
        case .scheduled, .needed: own.isEmpty && open.count(where: \.purpose.isLimited) < limit
        }
    }
}

/// How a client enters its snapshots in a register.
package struct SnapshotAccess: Sendable {
    package let register: SnapshotRegister
    package var purpose: SnapshotRegister.Purpose = .awaited
    /// The turn of the next snapshot, for a caller that has waited for it already.
    package var turn: SnapshotRegister.Turn?

    package init(_ register: SnapshotRegister) { self.register = register }

    /// The turn of a member's next snapshot; nil without a register.
    package static func turn(at member: EtcdClient) -> SnapshotRegister.Turn? {
        member.snapshots.map { $0.turn ?? $0.register.turn($0.purpose, at: member.endpoint.url) }
    }

    /// Does work in a turn at a member, such as a defragmentation or a snapshot that another machine reads.
    package static func withTurn<Result>(
        _ purpose: SnapshotRegister.Purpose, at member: EtcdClient, _ work: () async throws -> Result
    ) async throws -> Result {
        let turn: SnapshotRegister.Turn? = turn(at: member.reading(as: purpose))
        defer { turn?.end() }
        try await turn?.wait()
        return try await work()
    }
}

extension EtcdClient {
    /// The same client, whose snapshots have a purpose.
    package func reading(as purpose: SnapshotRegister.Purpose) -> EtcdClient {
        var client: EtcdClient = self
        client.snapshots?.purpose = purpose
        return client
    }
}
