import Crypto
package import Model

/// Reads and extends the choices between the histories of one cluster in one storage.
package struct HistoryChoices: Sendable {
    /// What the stored choices say.
    private struct Reading {
        /// The last choice that can be read.
        var last: HistoryChoice?
        /// The highest number of a choice, readable or not.
        var highest: Int = 0
        /// Why a choice that is not older than `last` cannot be read.
        var failure: ArchiveError?
        /// Whether the highest choices can be read, and have the form in which a new one would be written.
        var isCurrent: Bool = true
    }

    private static let prefix: String = "choice-"
    private static let digits: Int = 9

    private let folder: NoteFolder

    init(_ folder: NoteFolder) { self.folder = folder }

    package init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        folder = NoteFolder(storage: storage, namespace: namespace, cluster: cluster, keys: keys)
    }

    /// The clusters that are abandoned now; `listed` saves a listing of the cluster's objects.
    ///
    /// - Throws: `ArchiveError`, also if the last choice cannot be read and there are several incarnations.
    package func abandoned(among listed: [StoredObject]? = nil) async throws -> Set<ClusterID> {
        let objects: [ObjectKey] = if let listed { listed.map(\.key) } else { try await folder.objects() }
        let reading: Reading = try await read(among: objects)
        let incarnations: [String] = Set(objects.filter(BackupID.isManifest).map { $0.components[2] }).sorted()
        if let failure = reading.failure, incarnations.count > 1 {
            throw ArchiveError(
                failure.code, failure.subject,
                "this choice between the incarnations \(incarnations.joined(separator: ", ")) cannot be read "
                    + "(\(failure.detail))",
                remedy: "make it readable, or choose one with --incarnation")
        }
        return Set((reading.last?.abandoned ?? []).compactMap { ClusterID(text: $0) })
    }

    /// Stores a choice, unless the storage says so already.
    ///
    /// A choice with a `request` is stored once. Its repetition therefore takes back no later choice.
    package func store(chosen: ClusterID, abandoned: Set<ClusterID>, request: String? = nil, time: Timestamp)
        async throws
    {
        let reading: Reading = try await read(among: try await folder.objects())
        let last: HistoryChoice = reading.last ?? HistoryChoice()
        let isKnown: Bool = request.map(last.requests.contains) ?? false
        let next: HistoryChoice = isKnown ? last : last.followed(by: chosen, abandoning: abandoned, request: request)
        if next.abandoned != last.abandoned || next.requests != last.requests {
            try await write(next, after: reading, time: time)
        } else if reading.failure != nil, !isKnown {
            try await write(next, after: reading, time: time)
        }
    }

    private func write(_ choice: HistoryChoice, after reading: Reading, time: Timestamp) async throws {
        var next: HistoryChoice = choice
        (next.sequence, next.time) = (reading.highest + 1, time.wholeSeconds)
        let number: String = String(next.sequence)
        try await folder.store(
            next, as: Self.prefix + String(repeating: "0", count: max(0, Self.digits - number.count)) + number)
    }

    private func read(among objects: [ObjectKey]) async throws -> Reading {
        let all: [ObjectKey] = NoteFolder.notes(named: Self.prefix, among: objects)
        let numbered: [Int: [ObjectKey]] = Dictionary(grouping: all) {
            UInt32($0.components[2].dropFirst(Self.prefix.count).prefix { $0 != "-" }).map { Int($0) } ?? 0
        }
        let needsSeal: Bool = folder.keys != nil && all.contains(where: ObjectSealer.isSealed)
        var reading: Reading = Reading(highest: numbered.keys.max() ?? 0)
        for (number, keys) in numbered.sorted(by: { $0.key > $1.key }) where number > 0 && reading.last == nil {
            var choices: [HistoryChoice] = []
            for key in keys {
                do {
                    let (choice, used): (HistoryChoice, SealingKey?) = try await read(key, needsSeal: needsSeal)
                    choices.append(choice)
                    if used != (try? folder.keys?.current()) { reading.isCurrent = false }
                } catch let error as ArchiveError where !error.isRetryable {
                    reading.failure = reading.failure ?? error
                }
            }
            reading.last = HistoryChoice.joining(choices)
        }
        return reading
    }

    private func read(_ key: ObjectKey, needsSeal: Bool) async throws -> (HistoryChoice, SealingKey?) {
        let subject: String = folder.storage.address(of: key)
        // The right to write to the storage must not be enough to overrule an encrypted choice.
        guard !needsSeal || ObjectSealer.isSealed(key) else {
            throw ArchiveError(.contradiction, subject, "it is not encrypted, unlike an earlier choice")
        }
        let (choice, used): (HistoryChoice, SealingKey?) = try await folder.read(HistoryChoice.self, at: key)
        guard choice.formatVersion == 1 else {
            throw ArchiveError(.contradiction, subject, "its format \(choice.formatVersion) needs a newer release")
        }
        return (choice, used)
    }
}
