import Crypto
package import Model

/// Reads and extends the choices between the histories of one cluster in one storage.
///
/// An object is named `choice-NUMBER-ID-RANDOM`. Objects with the same number and ID are one choice under several keys.
package struct HistoryChoices: Sendable {
    /// One choice that can be read.
    private struct Found {
        let stem: String
        let choice: HistoryChoice
        /// Whether one of its objects has the current key, or no key is given.
        let hasCurrentKey: Bool
    }

    /// What the stored choices say.
    private struct Reading {
        /// The readable choices with the highest number.
        var found: [Found] = []
        /// The highest number of a choice, readable or not.
        var highest: Int = 0
        /// Why a choice that is not older than these cannot be read.
        var failure: ArchiveError?

        var last: HistoryChoice { HistoryChoice.joining(found.map(\.choice)) ?? HistoryChoice() }
    }

    static let prefix: String = "choice-"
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
        let incarnations: Set<String> = Set(
            objects.filter(BackupID.isManifest).compactMap { BackupID(objectKey: $0)?.cluster.incarnation })
        if let failure = reading.failure, incarnations.count > 1 {
            throw ArchiveError(
                failure.code, failure.subject,
                "this choice between the incarnations \(incarnations.sorted().joined(separator: ", ")) cannot be read "
                    + "(\(failure.detail))",
                remedy: "make it readable, or choose one with --incarnation")
        }
        return Set(reading.last.abandoned.compactMap { ClusterID(text: $0) })
    }

    /// The same for a caller that has the cluster's record, which decides alone if the last choice cannot be read.
    ///
    /// - Throws: `ArchiveError` if the storage does not answer.
    package func abandonedIfKnown(among listed: [StoredObject]? = nil) async throws -> Set<ClusterID> {
        do {
            return try await abandoned(among: listed)
        } catch let error as ArchiveError where !error.isRetryable {
            return []
        }
    }

    /// Stores a choice, unless the storage says so already.
    func store(chosen: ClusterID, abandoned: Set<ClusterID>, time: Timestamp) async throws {
        let reading: Reading = try await read(among: try await folder.objects())
        let next: HistoryChoice = reading.last.choosing(chosen.text, over: abandoned.map(\.text))
        guard next.abandoned != reading.last.abandoned || reading.failure != nil else { return }
        try await write(next, after: reading, time: time)
    }

    /// Stores the acceptances of a record that the storage lacks, and gives the last choice the current key.
    ///
    /// - Parameters:
    ///   - acceptances: The acceptances, oldest first.
    ///   - lastBackup: When the record's present cluster was last backed up.
    ///   - time: The present time.
    /// - Throws: `ArchiveError`.
    package func keep(_ acceptances: [ClusterAcceptance], lastBackup: Timestamp?, time: Timestamp) async throws {
        let reading: Reading = try await read(among: try await folder.objects())
        let next: HistoryChoice = reading.last.following(acceptances, lastBackup: lastBackup)
        if next != reading.last { return try await write(next, after: reading, time: time) }
        try await renew(reading)
    }

    /// Gives the last choice the current key; its number stays, because a copy gets later choices from its source.
    func renew() async throws { try await renew(try await read(among: try await folder.objects())) }

    private func renew(_ reading: Reading) async throws {
        for found in reading.found where !found.hasCurrentKey { try await folder.store(found.choice, as: found.stem) }
    }

    private func write(_ choice: HistoryChoice, after reading: Reading, time: Timestamp) async throws {
        var next: HistoryChoice = choice
        (next.sequence, next.time) = (reading.highest + 1, time.wholeSeconds)
        let number: String = String(next.sequence)
        let zeros: String = String(repeating: "0", count: max(0, Self.digits - number.count))
        try await folder.store(next, as: "\(Self.prefix)\(zeros)\(number)-\(Hex.encode(RandomBytes.make(count: 4)))")
    }

    private func read(among objects: [ObjectKey]) async throws -> Reading {
        func parts(_ key: ObjectKey) -> [Substring] { key.components[2].split(separator: "-") }
        let all: [ObjectKey] = NoteFolder.notes(named: Self.prefix, among: objects).filter {
            parts($0).count == 4 && UInt32(parts($0)[1]) != nil
        }
        let numbered: [Int: [ObjectKey]] = Dictionary(grouping: all) { Int(parts($0)[1]) ?? 0 }
        // The first encrypted backup gives the last choice its key beforehand.
        let needsSeal: Bool = folder.keys != nil && objects.contains(where: ObjectSealer.isSealed)
        var reading: Reading = Reading(highest: numbered.keys.max() ?? 0)
        for (_, keys) in numbered.sorted(by: { $0.key > $1.key }) where reading.found.isEmpty {
            let choices: [String: [ObjectKey]] = Dictionary(grouping: keys) {
                parts($0).prefix(3).joined(separator: "-")
            }
            for (stem, forms) in choices.sorted(by: { $0.key < $1.key }) {
                do {
                    reading.found.append(try await read(stem, from: forms, needsSeal: needsSeal))
                } catch let error as ArchiveError where !error.isRetryable {
                    reading.failure = reading.failure ?? error
                }
            }
        }
        return reading
    }

    /// Reads one choice from any of its objects.
    private func read(_ stem: String, from forms: [ObjectKey], needsSeal: Bool) async throws -> Found {
        // The right to write to the storage must not be enough to choose between encrypted histories.
        var failure: ArchiveError = ArchiveError(
            .contradiction, forms.map(folder.storage.address).joined(separator: ", "),
            "it is not encrypted, unlike other objects of the cluster")
        var found: Found?
        for key in forms where (!needsSeal || ObjectSealer.isSealed(key)) && found?.hasCurrentKey != true {
            do {
                let (choice, used): (HistoryChoice, SealingKey?) = try await folder.read(HistoryChoice.self, at: key)
                guard choice.formatVersion == 1 else {
                    throw ArchiveError.laterFormat(
                        choice.formatVersion, of: "the choice", folder.storage.address(of: key))
                }
                found = Found(stem: stem, choice: choice, hasCurrentKey: used == (try? folder.keys?.current()))
            } catch let error as ArchiveError where !error.isRetryable {
                failure = error
            }
        }
        guard let found else { throw failure }
        return found
    }
}
