package import Model

/// Which segments of one storage a ``LogMerge`` may merge and delete.
package struct MergeOrder: Sendable, Equatable {
    package typealias Segment = StorageContents.Segment

    /// A segment as a listing shows it.
    package struct Object: Sendable, Equatable {
        let name: String
        let revisions: Segment
        let byteCount: Int
        let isMerged: Bool
        let isSealed: Bool
        let isArchived: Bool

        package init(
            _ name: String, _ revisions: Segment, byteCount: Int, isMerged: Bool, isSealed: Bool, isArchived: Bool
        ) {
            (self.name, self.revisions, self.byteCount) = (name, revisions, byteCount)
            (self.isMerged, self.isSealed, self.isArchived) = (isMerged, isSealed, isArchived)
        }
    }

    /// The stored size in bytes from which a segment is not small.
    static let largeSize: Int = 1 << 20
    /// Fewer parts are not worth the requests, and more do not fit into one page of a listing.
    static let partCounts: ClosedRange<Int> = 4...1000

    /// The revisions of the usable backups, in order.
    private let backups: [Int64]
    /// The faults of the log, without those of its times.
    var faults: [RestoreGap] = []
    /// The revision up to which the log belongs to data that was replaced.
    var start: Int64 = 0
    /// Whether nothing may be stored without encryption.
    var isEncrypted: Bool = false
    /// The merged segments that were listed together with parts before this order.
    var unfinished: Set<String> = []

    /// Creates the order for a storage with usable backups of some revisions.
    package init(between backups: [Int64]) { self.backups = backups.sorted() }

    /// The order that follows a check and its map; nil if there is nothing to do, or if nothing may be deleted.
    init?(after check: StorageCheck, _ map: RestoreMapStatus, of cluster: EtcdCluster) {
        guard Self.isAllowed(in: cluster), check.failure == nil, Self.isPossible(in: map)
        else { return nil }
        let listing: StorageCheck.Listing = check.listing
        self.init(between: listing.contents.backups.filter { map.fault(of: $0.name) == nil }.map(\.revision))
        faults = map.faults.filter { $0.backup.isEmpty && $0.cause != .timesUnknown }
        start = listing.contents.segments.map(\.after).min() ?? .max
        isEncrypted = cluster.spec.backup?.encryption != nil
        unfinished = Set(leftovers(among: listing.objects).map(\.merged))
        if unfinished.isEmpty, groups(among: listing.objects).isEmpty { return nil }
    }

    /// A merged segment would get a new lock, which keeps its changes for longer than the user has asked.
    static func isPossible(in map: RestoreMapStatus) -> Bool {
        map.role != .other && !map.storage.isAppendOnly && map.storage.s3?.lock == nil
    }

    /// Whether the record lets its log be merged now; a merge that runs ends when this changes.
    package static func isAllowed(in cluster: EtcdCluster) -> Bool {
        cluster.spec.backup?.suspend == false && !cluster.spec.paused && !cluster.isUnconfirmed
            && cluster.metadata.deletionTimestamp == nil && SealingStage.request(of: cluster) == nil
            && cluster.status.doubtedMembers.isEmpty
    }

    /// The consecutive small segments between two backups, the newest group first.
    ///
    /// A group ends at each backup, so retention removes the same changes as without merging. Segments that overlap stay
    /// as they are, and so does the last one, which each check reads.
    func groups(among objects: [Object]) -> [[String]] {
        guard let oldest = backups.first else { return [] }
        let sorted: [Object] = Self.sorted(objects)
        var groups: [[String]] = []
        var later: ArraySlice<Int64> = backups[...]
        var last: (through: Int64, backup: Int64, isSealed: Bool)?
        var reached: Int64 = start
        for (object, next) in zip(sorted, sorted.dropFirst()) {
            let own: Segment = object.revisions
            defer { reached = max(reached, own.through) }
            guard own.after >= reached, own.through <= next.revisions.after, own.through > oldest, isPart(object) else {
                continue
            }
            later = later.drop { $0 < own.through }
            guard let backup = later.first else { break }
            let continues: Bool = last.map { $0 == (own.after, backup, object.isSealed) } ?? false
            if !continues || groups.last?.count == Self.partCounts.upperBound { groups.append([]) }
            groups[groups.count - 1].append(object.name)
            last = (own.through, backup, object.isSealed)
        }
        return groups.filter { Self.partCounts.contains($0.count) }.reversed()
    }

    /// The merged segments beside which there still are recorded segments with some of their revisions.
    func leftovers(among objects: [Object]) -> [(merged: String, parts: [String])] {
        var found: [(merged: Object, parts: [String])] = []
        for object in Self.sorted(objects) where !object.isArchived {
            let own: Segment = object.revisions
            if faults.contains(where: { !$0.cause.isLoss && $0.overlaps(after: own.after, through: own.through) }) {
                continue
            }
            let isInside: Bool = own.through <= found.last?.merged.revisions.through ?? 0
            if object.isMerged, !isInside { found.append((object, [])) }
            if !object.isMerged, isInside { found[found.count - 1].parts.append(object.name) }
        }
        return found.filter { !$0.parts.isEmpty }.map { ($0.merged.name, $0.parts) }
    }

    private func isPart(_ object: Object) -> Bool {
        !object.isMerged && !object.isArchived && object.byteCount < Self.largeSize && (object.isSealed || !isEncrypted)
            && !faults.contains { $0.overlaps(after: object.revisions.after, through: object.revisions.through) }
    }

    /// Orders by revision, so that a merged segment comes before its parts.
    private static func sorted(_ objects: [Object]) -> [Object] {
        objects.sorted { ($0.revisions.after, $1.revisions.through) < ($1.revisions.after, $0.revisions.through) }
    }
}

extension RestoreMapStatus {
    /// The name of its merge on the board.
    package var mergeJob: String { "merge in \(storage.location)" }
}
