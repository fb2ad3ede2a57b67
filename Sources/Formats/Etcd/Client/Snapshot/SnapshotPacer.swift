/// Makes the pauses of a scheduled snapshot, and reads the member's metrics for its `ReadingPace` once a second.
package struct SnapshotPacer {
    /// A smaller snapshot has ended before its effect can be measured.
    private static let smallest: Int = 32 << 20
    private static let portion: Int = 512 << 10

    private let pages: EtcdPages
    private let turn: SnapshotRegister.Turn
    private var pace: ReadingPace
    private var bytes: Int = 0
    private var resumed: ContinuousClock.Instant = .now
    private var measured: ContinuousClock.Instant = .now

    /// Begins with the first piece; nil if the snapshot is not scheduled or small, or the member has no metrics.
    package init?(of member: EtcdClient, in turn: SnapshotRegister.Turn?, first: SnapshotChunk) async {
        guard let turn, turn.purpose == .scheduled, first.remainingBytes >= Self.smallest,
            let syncs = await EtcdPages(member).syncs()
        else { return nil }
        (pages, self.turn, pace) = (EtcdPages(member), turn, ReadingPace(before: syncs))
    }

    package mutating func pause(after piece: SnapshotChunk) async {
        bytes += piece.byteCount
        guard bytes >= Self.portion else { return }
        defer { (bytes, resumed) = (0, .now) }
        guard !turn.isPressed else { return }
        if .now - measured >= .seconds(1) {
            if let syncs = await pages.syncs() { pace.note(syncs) }
            measured = .now
        }
        let pause: Duration = pace.pause(after: bytes, in: .now - resumed)
        // The next read reports a cancellation.
        if pause > .zero { try? await Task.sleep(for: pause) }
    }
}
