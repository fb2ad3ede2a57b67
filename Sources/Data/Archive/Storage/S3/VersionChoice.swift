import Model

/// Chooses the versions that count in a bucket with object lock.
///
/// Lodestone neither deletes nor overwrites a locked object. So a version that is hidden while its lock holds was hidden
/// by another client, and the oldest such version counts. What retention has removed has no lock, and stays removed.
///
/// The data of a backup is the exception, because a second attempt replaces that of an interrupted one. Its version is
/// the last one before the manifest.
struct VersionChoice: Sendable {
    typealias Version = ObjectHistory.Version

    /// Asks the storage whether a lock holds for a version.
    let isLocked: @Sendable (Version) async throws -> Bool

    /// The most segments of a change log that are judged by the first and the last of them.
    static let runLength: Int = 256
    private static let requestsAtOnce: Int = 8
    /// How the names of the objects beside a manifest begin.
    private static let dataNames: [String] = [BackupID.snapshotName, "node-files."]

    /// The name of the manifest that belongs to the data of a backup; nil for any other object.
    static func manifest(of name: String) -> String? {
        guard let last = name.split(separator: "/").last, dataNames.contains(where: { last.hasPrefix($0) }) else {
            return nil
        }
        return String(name.dropLast(last.count)) + BackupID.manifestName
    }

    /// Whether an object is in the directory of a change log.
    static func isOfLog(_ name: String) -> Bool {
        name.utf8.lastIndex(of: UInt8(ascii: "/")).map { name[..<$0].hasSuffix("/" + ChangeLog.place) } ?? false
    }

    /// The versions that count, by name.
    func choose(among histories: [String: ObjectHistory]) async throws -> [String: Version] {
        var chosen: [String: Version] = histories.compactMapValues(\.current)
        let touched: [String: ObjectHistory] = histories.filter { !$0.value.isUntouched }
        var open: [[Version]] = touched.filter { Self.manifest(of: $0.key) == nil }.values.map {
            $0.versions.filter { !$0.isCurrent }
        }
        // Each round asks for the oldest remaining version of every object.
        while !open.isEmpty {
            let found: [Version] = try await locked(among: open.compactMap(\.last))
            for version in found { chosen[version.object.name] = version }
            let done: Set<String> = Set(found.map(\.object.name))
            open = open.filter { $0.count > 1 && !done.contains($0[0].object.name) }.map { $0.dropLast() }
        }
        for (name, history) in touched {
            guard let manifest = Self.manifest(of: name).flatMap({ chosen[$0] }) else { continue }
            chosen[name] = history.written(by: manifest.object.modified) ?? history.current
        }
        return chosen
    }

    private func locked(among versions: [Version]) async throws -> [Version] {
        var runs: [ArraySlice<Version>] = []
        let directories: [[Substring]: [Version]] = Dictionary(grouping: versions) {
            $0.object.name.split(separator: "/").dropLast()
        }
        for (directory, all) in directories {
            // A log has thousands of segments for each day, and their locks end in the order in which they were written.
            let length: Int = directory.last == ChangeLog.place[...] ? Self.runLength : 1
            let sorted: [Version] = all.sorted {
                ($0.object.modified, $0.object.name) < ($1.object.modified, $1.object.name)
            }
            runs += stride(from: 0, to: sorted.count, by: length).map { sorted[$0...].prefix(length) }
        }
        return try await withThrowingTaskGroup(of: [Version].self) { [runs] group in
            var found: [Version] = []
            for (index, run) in runs.enumerated() {
                if index >= Self.requestsAtOnce { found += try await group.next() ?? [] }
                group.addTask { try await locked(inRun: run) }
            }
            while let more = try await group.next() { found += more }
            return found
        }
    }

    private func locked(inRun run: ArraySlice<Version>) async throws -> [Version] {
        guard let first = run.first, let last = run.last else { return [] }
        let isFirstLocked: Bool = try await isLocked(first)
        let isLastLocked: Bool = run.count == 1 ? isFirstLocked : try await isLocked(last)
        guard isFirstLocked != isLastLocked else { return isFirstLocked ? Array(run) : [] }
        return try await locked(inRun: run.prefix(run.count / 2)) + locked(inRun: run.dropFirst(run.count / 2))
    }
}
