import Etcd
package import Model

/// A person's choice between clusters that both have writes of their own.
///
/// No restore takes an abandoned cluster unless it is named. Each choice repeats what the earlier ones still say, so
/// a reader needs only those with the highest number.
package struct HistoryChoice: Structure {
    package var formatVersion: Int = 1
    package var sequence: Int = 0
    package var chosen: String = ""
    package var abandoned: [String] = []
    package var acceptances: [String] = []
    package var time: Timestamp?

    package init() {}

    package static let fields: [Field<HistoryChoice>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("sequence", \.sequence, "The number of the choice; a higher one replaces it.", required: true),
        Field("chosen", \.chosen, "The ID of the cluster that counts.", required: true),
        Field("abandoned", \.abandoned, "The IDs of all clusters that are abandoned now."),
        Field(
            "acceptances", \.acceptances, "The acceptances in a record that this choice or an earlier one has stored."),
        Field("time", \.time, "When the choice was stored; it orders nothing."),
    ]

    /// Stores a choice, unless the storage says so already; it takes back an earlier one against `chosen`.
    ///
    /// - Throws: `ArchiveError`.
    package static func store(
        chosen: ClusterID, abandoned: Set<ClusterID>, at place: BackupLocation, keys: BackupKeyring?, time: Timestamp
    ) async throws {
        try await HistoryChoices(NoteFolder(at: place, keys: keys)).store(
            chosen: chosen, abandoned: abandoned, time: time)
    }

    /// Joins choices with the same number, whose writers did not see each other.
    ///
    /// Where they contradict each other, neither cluster is abandoned, so a person must choose again.
    static func joining(_ choices: [HistoryChoice]) -> HistoryChoice? {
        guard var joined = choices.last else { return nil }
        joined.abandoned = Set(choices.flatMap(\.abandoned)).subtracting(choices.map(\.chosen)).sorted()
        joined.acceptances = Set(choices.flatMap(\.acceptances)).sorted()
        return joined
    }

    /// What holds after a further choice; the number stays.
    func choosing(_ chosen: String, over others: some Sequence<String>) -> HistoryChoice {
        var next: HistoryChoice = self
        (next.chosen, next.abandoned) = (chosen, Set(abandoned).union(others).subtracting([chosen]).sorted())
        return next
    }

    /// What holds after the acceptances of a record.
    ///
    /// Each one counts once, so a record from an old backup of the controller takes back no later choice.
    func following(_ all: [ClusterAcceptance], lastBackup: Timestamp?) -> HistoryChoice {
        var next: HistoryChoice = self
        for acceptance in all where !next.acceptances.contains(acceptance.name) {
            var left: ArraySlice<String> = Self.abandoned(by: acceptance)
            // A step to a restored cluster is no choice, unless that cluster was abandoned when the person accepted it.
            let isFresh: Bool = acceptance == all.last && lastBackup.map { $0 < acceptance.time } ?? true
            if left.isEmpty, isFresh, next.abandoned.contains(acceptance.clusterID) {
                left = acceptance.before.suffix(1)
            }
            guard !left.isEmpty else { continue }
            next = next.choosing(acceptance.clusterID, over: left)
            next.acceptances = (next.acceptances + [acceptance.name]).sorted()
        }
        return next
    }

    /// The clusters that a record has followed since the accepted one or its source; all if it has followed neither.
    static func abandoned(by acceptance: ClusterAcceptance) -> ArraySlice<String> {
        guard let chosen = ClusterID(text: acceptance.clusterID) else { return [] }
        let fork: Int? =
            acceptance.before.lastIndex(of: acceptance.clusterID)
            ?? acceptance.before.lastIndex { RestoredCluster.isRestored(chosen, from: ClusterID(text: $0) ?? 0) }
        return acceptance.before.dropFirst(fork.map { $0 + 1 } ?? 0)
    }
}
