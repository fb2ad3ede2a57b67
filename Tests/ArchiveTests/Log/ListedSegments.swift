import Model

@testable import Archive

extension SegmentIndex {
    /// The index of segments that exist only by name.
    init(_ names: some Sequence<LogSegmentName>, merged: [LogSegmentName] = []) {
        self.init()
        for (name, suffix) in names.map({ ($0, "") }) + merged.map({ ($0, StoredSegment.mergedMark) }) {
            let key = ObjectKey(directory: [ChangeLog.place], name: name.description + suffix)
            add(name, StoredObject(key: key, byteCount: 1, modified: Timestamp(secondsSinceEpoch: 0)))
        }
        sort()
    }
}

extension ChangeLog {
    /// The key of each segment.
    func objects() async throws -> [LogSegmentName: ObjectKey] {
        Dictionary(try await index().map { ($0.name, $0.object.key) }) { first, _ in first }
    }
}
