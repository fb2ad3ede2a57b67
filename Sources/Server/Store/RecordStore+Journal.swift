public import Model

/// The history of incidents and changes; see ``JournalPages`` for its place, and ``JournalNote`` for changes of records.
extension RecordStore {
    private var journalReader: JournalReader { JournalReader(reader: reader, now: writer.now()) }

    /// Adds to the history.
    ///
    /// After an error, a part may be stored. The call can be repeated, because entries that are there are ignored.
    public func record(_ writes: [JournalWrite]) async throws(StoreError) {
        try await JournalWriter(writer: writer, term: term).record(writes)
    }

    /// Returns the history of one subject in a period.
    public func journal(during period: TimeSpan, of owner: JournalSubject) async throws(StoreError) -> ClusterJournal {
        try await journalReader.journal(during: period, of: owner)
    }

    /// Returns the history of a period, for the subjects that `isWanted` selects by their last labels.
    public func journals(
        during period: TimeSpan, namespace: String? = nil,
        where isWanted: @Sendable (JournalSubject, _ labels: [String: String]) -> Bool = { _, _ in true }
    ) async throws(StoreError) -> JournalExcerpt {
        try await journalReader.journals(during: period, namespace: namespace, where: isWanted)
    }

    /// Returns the incidents that have not ended.
    public func openIncidents() async throws(StoreError) -> [JournalSubject: [Incident]] {
        try await journalReader.openIncidents()
    }

    /// Returns the end of the last time in which a controller watched; times of a clock that was ahead are ignored.
    public func lastWatched() async throws(StoreError) -> Timestamp? {
        let now: Timestamp = writer.now()
        let watched: [TimeSpan] = try await journalReader.watchedTimes()
        return watched.last { $0.start <= now }.map { min($0.end, now) }
    }

    /// Removes what has expired, and cuts the largest histories if all together exceed their limit.
    public func tidyJournal() async throws(StoreError) {
        let present: JournalReader = journalReader
        let watched: [TimeSpan] = try await present.watchedTimes()
        let time: Timestamp = JournalWeek.expiryTime(at: present.now, watched: watched)
        let (subjects, share): ([JournalSubject], Int) = try await JournalReader(reader: reader, now: time)
            .untidy(options.journalLimits)
        try await JournalWriter(writer: writer, term: term).tidy(subjects, limit: share, expiringAt: time)
    }
}
