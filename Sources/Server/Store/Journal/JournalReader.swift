internal import Model

/// Reads the history of incidents and changes; the reader's thread only copies the pages.
struct JournalReader {
    /// How many subjects are read at once; other reads wait meanwhile.
    private static let stretch: Int = 64
    /// How many stretches are in memory at once.
    private static let width: Int = 3

    let reader: RecordReader
    let now: Timestamp

    /// Returns the history of one subject in a period.
    func journal(during period: TimeSpan, of subject: JournalSubject) async throws(StoreError) -> ClusterJournal {
        let page: [UInt8]? = try await reader.journal { (pages) throws(SQLiteError) in
            try pages.page(PageName(subject, .head))
        }
        let head: JournalHead = page.map { JournalHead(page: $0, at: now) } ?? JournalHead()
        return try await journals(of: [(subject, head)], during: period).first ?? ClusterJournal(subject)
    }

    /// Returns the history of a period, for the subjects that `isWanted` selects by their last labels.
    func journals(
        during period: TimeSpan, namespace: String?,
        where isWanted: @Sendable (JournalSubject, _ labels: [String: String]) -> Bool
    ) async throws(StoreError) -> JournalExcerpt {
        let heads: [(JournalSubject, JournalHead)] = try await pages(in: PageName.heads(in: namespace))
            .map { ($0.name.subject, JournalHead(page: $0.bytes, at: now)) }
            .filter { isWanted($0.0, $0.1.labels) }
            .sorted { ($0.0.namespace, $0.0.name) < ($1.0.namespace, $1.0.name) }
        return JournalExcerpt(
            journals: try await journals(of: heads, during: period),
            watched: try await watchedTimes().compactMap { $0.clipped(to: period) })
    }

    /// Returns the incidents that have not ended.
    func openIncidents() async throws(StoreError) -> [JournalSubject: [Incident]] {
        var found: [JournalSubject: [Incident]] = [:]
        for (name, bytes) in try await pages(in: PageName.opens) {
            // Readers of the subject learn of an unreadable page.
            for case .incident(let incident) in (try? PageEntry.entries(in: bytes)) ?? [] {
                found[name.subject, default: []].append(incident)
            }
        }
        return found.mapValues { $0.sorted { $0.start < $1.start } }
    }

    /// Returns the subjects that have expired entries or exceed their share of the limits, and that share.
    func untidy(_ limits: JournalLimits) async throws(StoreError) -> (subjects: [JournalSubject], share: Int) {
        var (sizes, due): ([JournalSubject: Int], Set<JournalSubject>) = ([:], [])
        var (last, reserved): (String, Int) = ("", 0)
        while true {
            let found: [(name: String, byteCount: Int)] = try await reader.journal {
                [last] (pages) throws(SQLiteError) in
                try pages.sizes(after: last, limit: 1024)
            }
            guard let end = found.last else { break }
            last = end.name
            for (text, byteCount) in found {
                guard let name = PageName(Array(text.utf8)) else { continue }
                switch name.place {
                case .head, .open, .watched: reserved += byteCount
                case .entries, .tallies: sizes[name.subject, default: 0] += byteCount
                }
                if name.week?.hasExpired(at: now) == true { due.insert(name.subject) }
            }
        }
        for (name, bytes) in try await pages(in: PageName.heads(in: nil)) where sizes[name.subject] == nil {
            let head: JournalHead = JournalHead(page: bytes, at: now)
            guard let removal = head.removalTime else { continue }
            // Each trial restore has a cluster with a new name, and every report reads all heads.
            let isDrill: Bool = head.labels[EtcdCluster.drillKey] == "true"
            if isDrill || JournalWeek(of: removal).hasExpired(at: now) { due.insert(name.subject) }
        }
        let share: Int = limits.share(among: Array(sizes.values), reserved: reserved)
        return (Array(due.union(sizes.filter { $0.value > share }.keys)), share)
    }

    func watchedTimes() async throws(StoreError) -> [TimeSpan] {
        try await pages(in: PageName.watched).flatMap { WatchedPage(page: $0.bytes).spans }.joined
    }

    private func journals(
        of heads: [(JournalSubject, JournalHead)], during period: TimeSpan
    ) async throws(StoreError) -> [ClusterJournal] {
        let first: String = PageName.digits(JournalWeek(of: period.start))
        typealias Part = (start: Int, journals: Result<[ClusterJournal], StoreError>)
        // One stretch is decoded while the next one is read.
        let parts: [Part] = await withTaskGroup(of: Part.self) { group in
            var parts: [Part] = []
            for start in stride(from: 0, to: heads.count, by: Self.stretch) {
                if start >= Self.stretch * Self.width, let part = await group.next() { parts.append(part) }
                group.addTask {
                    let some: ArraySlice<(JournalSubject, JournalHead)> = heads[start...].prefix(Self.stretch)
                    do throws(StoreError) {
                        return (start, .success(try await self.journals(of: some, from: first, during: period)))
                    } catch {
                        return (start, .failure(error))
                    }
                }
            }
            for await part in group { parts.append(part) }
            return parts
        }
        var journals: [ClusterJournal] = []
        for part in parts.sorted(by: { $0.start < $1.start }) { journals += try part.journals.get() }
        return journals
    }

    private func journals(
        of heads: ArraySlice<(JournalSubject, JournalHead)>, from first: String, during period: TimeSpan
    ) async throws(StoreError) -> [ClusterJournal] {
        let found: [[JournalPages.Page]] = try await reader.journal { (pages) throws(SQLiteError) in
            try heads.map { (head) throws(SQLiteError) in
                try pages.pages(in: PageName.weeks(of: head.0), from: first, of: head.0)
                    + pages.pages(in: PageName.opens(of: head.0), of: head.0)
            }
        }
        return zip(heads, found).map { ClusterJournal($0.0, $0.1, $1, during: period, at: now) }
    }

    private func pages(in folder: String) async throws(StoreError) -> [JournalPages.Page] {
        try await reader.journal { (pages) throws(SQLiteError) in try pages.pages(in: folder) }
    }
}

extension ClusterJournal {
    fileprivate init(
        _ subject: JournalSubject, _ stored: JournalHead, _ pages: [JournalPages.Page], during period: TimeSpan,
        at now: Timestamp
    ) {
        self.init(subject)
        var head: JournalHead = stored
        for (name, bytes) in pages {
            do throws(UnreadablePage) {
                if case .tallies(let week) = name.place {
                    tally.add(try TallyPage.sum(of: bytes, in: week, during: period))
                    continue
                }
                for entry in try PageEntry.entries(in: bytes, during: period) {
                    switch entry {
                    case .incident(let incident): incidents.append(incident)
                    case .change(let change): changes.append(change)
                    }
                }
            } catch {
                head.noteLoss(before: min(name.week?.span.end ?? now, now))
            }
        }
        // Most are in order already, and a sort copies each entry for each comparison.
        if incidents.indices.dropFirst().contains(where: { incidents[$0].start < incidents[$0 - 1].start }) {
            incidents.sort { $0.start < $1.start }
        }
        if changes.indices.dropFirst().contains(where: { changes[$0].time < changes[$0 - 1].time }) {
            changes.sort { $0.time < $1.time }
        }
        (uid, labels, removalTime) = (head.uid, head.labels, head.removalTime)
        (firstTime, completeSince) = (head.firstTime, head.completeSince)
    }
}
