import Model
import Testing

@testable import Plans

struct LogMergeTests {
    private static func object(_ after: Int64, _ through: Int64, _ kind: String = "") -> MergeOrder.Object {
        MergeOrder.Object(
            "\(through)\(kind)", MergeOrder.Segment(after: after, through: through),
            byteCount: kind == "large" ? MergeOrder.largeSize : 100, isMerged: kind == "merged",
            isSealed: kind == "sealed", isArchived: kind == "archived")
    }

    /// Segments of one revision, which is their name.
    private static func log(_ count: Int64 = 20) -> [MergeOrder.Object] { (0..<count).map { object($0, $0 + 1) } }
    private static func names(_ range: ClosedRange<Int>) -> [String] { range.map { "\($0)" } }

    @Test(
        "Only segments between two backups are merged, and never the last one",
        arguments: [
            ([], []), ([10], []), ([2, 10], [3...10]), ([0, 6, 6, 9, 15], [10...15, 1...6]), ([0, 25], [1...19]),
        ] as [([Int64], [ClosedRange<Int>])])
    func betweenBackups(backups: [Int64], groups: [ClosedRange<Int>]) {
        #expect(MergeOrder(between: backups).groups(among: Self.log().reversed()) == groups.map(Self.names))
    }

    @Test(
        "A group ends at a segment that must stay",
        arguments: ["missing", "large", "merged", "sealed", "archived", "twice", "damaged"])
    func obstacles(kind: String) {
        var (order, log) = (MergeOrder(between: [0, 15]), Self.log())
        log[6] = Self.object(6, 7, kind)
        if kind == "missing" { log.remove(at: 6) }
        if kind == "twice" { log.append(log[6]) }
        if kind == "damaged" { order.faults = [RestoreGap(.damaged, "", after: 6, through: 7)] }
        #expect(order.groups(among: log) == [8...15, 1...6].map(Self.names))
    }

    @Test(
        "A check is followed by a merge only where objects may be replaced",
        arguments: ["", "paused", "suspended", "unconfirmed", "former", "append-only", "locked", "encrypted", "lost"])
    func permission(obstacle: String) {
        var (cluster, policy, map) = (EtcdCluster(), BackupPolicy(), RestoreMapStatus())
        map.storage.s3 = S3StorageSpec()
        switch obstacle {
        case "paused": cluster.spec.paused = true
        case "suspended": policy.suspend = true
        case "unconfirmed": cluster.metadata.annotations[EtcdCluster.unconfirmedKey] = "true"
        case "former": map.role = .other
        case "append-only": map.storage.s3?.appendOnly = true
        case "locked": map.storage.s3?.lock = S3Lock()
        case "encrypted": policy.encryption = BackupEncryption()
        case "lost": map.faults = [RestoreGap(.damaged, "", ofBackup: "b10", revision: 10)]
        default: break
        }
        cluster.spec.backup = policy
        let time = BackupPlanTests.start
        var (listing, check) = (StorageCheck.Listing(), StorageCheck(CheckOrder(former: map, time: time)))
        listing.contents.backups = [0, 10].map {
            StorageContents.Backup("b\($0)", revision: $0, started: time, finished: time)
        }
        (listing.objects, listing.contents.segments) = (Self.log(), Self.log().map(\.revisions))
        check.take(.success(.listed(listing)))
        #expect((MergeOrder(after: check, map, of: cluster) != nil) == obstacle.isEmpty)
    }

    private static func actions(_ order: MergeOrder, _ objects: [MergeOrder.Object], locked: String = "")
        -> [LogMerge.Action]
    {
        var (merge, objects, actions) = (LogMerge(order), objects, [LogMerge.Action]())
        while let action = merge.next {
            actions.append(action)
            switch action {
            case .list: merge.take(.listed(objects))
            case .readLock(let name): merge.take(.lock(isHeld: name == locked))
            case .merge(let parts):
                let after: Int64 = (Int64(parts[0]) ?? 0) - 1
                let merged = object(after, after + Int64(parts.count), "merged")
                objects.append(merged)
                merge.take(.merged(count: parts.count, proof: (merged.name, [1])))
            case .wait, .release: merge.take(.done)
            }
        }
        return actions
    }

    @Test("Former parts go before more is stored, and only a wait after their merged segment was listed")
    func sequence() {
        var order = MergeOrder(between: [0, 15])
        order.unfinished = ["5merged"]
        let log = Self.log() + [Self.object(0, 5, "merged"), Self.object(5, 10, "merged")]
        let expected: [LogMerge.Action] = [
            .wait(LogMerge.grace), .list, .readLock("20"), .release(Self.names(1...5), of: "5merged", digest: nil),
            .readLock("15"), .merge(Self.names(11...15)), .wait(LogMerge.grace), .list,
            .release(Self.names(11...15), of: "15merged", digest: [1]),
        ]
        #expect(Self.actions(order, log) == expected)
    }

    @Test("Nothing is stored beside locked parts, or in a bucket that locks new objects")
    func locks() {
        let order = MergeOrder(between: [0, 15])
        #expect(Self.actions(order, Self.log(), locked: "15").dropFirst(3) == [.readLock("15")])
        #expect(Self.actions(order, Self.log(), locked: "20").dropFirst(3) == [.wait(LogMerge.lockPause)])
    }

    @Test("A long log is merged in portions")
    func portions() {
        let sizes: [Int] = Self.actions(MergeOrder(between: [0, 12_000]), Self.log(12_001)).compactMap {
            if case .merge(let parts) = $0 { parts.count } else { nil }
        }
        #expect(sizes == Array(repeating: 1000, count: 10))
    }
}
