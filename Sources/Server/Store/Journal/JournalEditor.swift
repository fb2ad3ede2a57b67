internal import Model

/// Changes the pages of one subject inside a transaction; each page is written at most once, and only if it differs.
struct JournalEditor {
    private let transaction: RecordTransaction
    private let subject: JournalSubject
    private let storedHead: JournalHead?
    private var head: JournalHead

    private var pages: JournalPages { transaction.journalPages }

    init(_ subject: JournalSubject, in transaction: RecordTransaction) throws(SQLiteError) {
        self.transaction = transaction
        self.subject = subject
        let page: [UInt8]? = try transaction.journalPages.page(PageName(subject, .head))
        let found: JournalHead? = page.map { JournalHead(page: $0, at: transaction.now) }
        storedHead = found?.firstTime == nil ? nil : found
        head = found ?? JournalHead()
    }

    // MARK: Adding

    /// Adds to the history, and notes the subjects that exceed their limit.
    static func record(_ writes: [JournalWrite], in transaction: RecordTransaction, limits: JournalLimits)
        throws(StoreError)
    {
        try transaction.translating { () throws(SQLiteError) in
            for (subject, own) in Dictionary(grouping: writes, by: \.subject) {
                var editor: JournalEditor = try JournalEditor(subject, in: transaction)
                if try editor.add(own.map(\.entry)) ?? 0 > limits.subject { transaction.oversized.append(subject) }
            }
        }
    }

    /// Adds entries in their order, and returns what the subject's weeks then count; nil if they have no new entry.
    mutating func add(_ additions: [JournalWrite.Entry]) throws(SQLiteError) -> Int? {
        var ended: [PageEntry] = []
        var marks: [JournalWeek: [TallyPage.Mark]] = [:]
        var watched: [JournalWeek: [TimeSpan]] = [:]
        var first: Timestamp = head.firstTime ?? transaction.now
        for addition in additions {
            switch addition {
            case .identity(let uid, let labels):
                // The news of a cluster can arrive after its removal.
                guard uid != head.uid || head.removalTime == nil else { continue }
                (head.uid, head.labels, head.removalTime) = (uid, labels, nil)
            case .removal(let time):
                head.removalTime = head.removalTime ?? time.wholeSeconds
                for (name, bytes) in try pages.pages(in: PageName.opens(of: subject)) {
                    try transaction.write(nil, to: name)
                    for case .incident(let open) in readable(bytes) ?? [] { ended += try note(open) }
                }
            case .incident(let incident):
                first = min(first, incident.start)
                ended += try note(incident.limited)
            case .change(let change):
                first = min(first, change.time)
                ended.append(.change(change.limited))
            case .tally(var tally, let time):
                first = min(first, time)
                tally.worstExposure = tally.worstExposure.map { .seconds(max(0, $0.components.seconds)) }
                marks[JournalWeek(of: time), default: []].append(.init(second: time.secondsSinceEpoch, tally: tally))
            case .watched(let span):
                first = min(first, span.start)
                watched[JournalWeek(of: span.end), default: []].append(span)
            }
        }
        for (week, new) in Dictionary(grouping: ended, by: { JournalWeek(of: $0.end) }) { try add(new, in: week) }
        for (week, new) in marks { try add(marks: new, in: week) }
        for (week, new) in watched { try add(watched: new, in: week) }
        head.firstTime = first.wholeSeconds
        try saveHead()
        return ended.isEmpty ? nil : try pages.weeksByteCount(of: subject)
    }

    /// Keeps an open incident on its own page, and returns one that has ended.
    private func note(_ given: Incident) throws(SQLiteError) -> [PageEntry] {
        var incident: Incident = given
        if let removal = head.removalTime, incident.end.map({ $0 > removal }) ?? true {
            guard incident.start <= removal else { return [] }
            (incident.end, incident.endedBy) = (removal, "the cluster was deleted")
        }
        let name: PageName = PageName(subject, open: incident)
        let page: [UInt8]? = incident.end == nil ? PageEntry.page(of: [.incident(incident)]) : nil
        if try pages.page(name) != page { try transaction.write(page, to: name) }
        return page == nil ? [.incident(incident)] : []
    }

    private func add(_ new: [PageEntry], in week: JournalWeek) throws(SQLiteError) {
        var (stored, firstFree): ([Int: [PageEntry]], Int) = ([:], 0)
        for (name, bytes) in try pages.pages(in: PageName.entries(of: subject, in: week)) {
            guard case .entries(_, let part) = name.place else { continue }
            stored[part] = try? PageEntry.entries(in: bytes)
            // An unreadable page stays, and shows that entries are missing.
            if stored[part] == nil { firstFree = max(firstFree, part + 1) }
        }
        var changed: WeekEntries = WeekEntries(parts: stored, firstFreePart: firstFree)
        for entry in new { changed.add(entry) }
        for (part, entries) in changed.parts where entries != stored[part] ?? [] {
            try write(entries, to: PageName(subject, .entries(week, part: part)))
        }
    }

    private mutating func add(marks: [TallyPage.Mark], in week: JournalWeek) throws(SQLiteError) {
        let name: PageName = PageName(subject, .tallies(week))
        let stored: [UInt8]? = try pages.page(name)
        let known: TallyPage? = stored.flatMap { try? TallyPage(page: $0) }
        if stored != nil, known == nil { head.noteLoss(before: transaction.now.wholeSeconds) }
        var tallies: TallyPage = known ?? TallyPage()
        tallies.add(marks)
        if tallies != known { try transaction.write(tallies.page, to: name) }
    }

    private func add(watched spans: [TimeSpan], in week: JournalWeek) throws(SQLiteError) {
        let name: PageName = PageName(.controller, .watched(week))
        let stored: WatchedPage = try pages.page(name).map(WatchedPage.init(page:)) ?? WatchedPage()
        var watched: WatchedPage = stored
        watched.add(spans)
        if watched != stored { try transaction.write(watched.page, to: name) }
    }

    // MARK: Removing

    /// Removes what has expired at a time, if one is given, and cuts the rest to a limit; open incidents stay.
    mutating func tidy(limit: Int, expiringAt time: Timestamp?) throws(SQLiteError) {
        var kept: [JournalPages.Page] = []
        let watched: [JournalPages.Page] = subject == .controller ? try pages.pages(in: PageName.watched) : []
        for page in try pages.pages(in: PageName.weeks(of: subject)) + watched {
            if let time, page.name.week?.hasExpired(at: time) == true {
                try transaction.write(nil, to: page.name)
            } else {
                kept.append(page)
            }
        }
        let size: Int = try pages.weeksByteCount(of: subject)
        // With some room left, the next entry does not cut again.
        if size > limit { try cut(kept, by: size - limit / 8 * 7) }
        let isGone: Bool = head.removalTime != nil || head.uid.isEmpty && subject != .controller
        guard isGone, try pages.weeksByteCount(of: subject) == 0,
            try pages.pages(in: PageName.opens(of: subject)).isEmpty
        else { return try saveHead() }
        try transaction.write(nil, to: PageName(subject, .head))
    }

    private mutating func cut(_ all: [JournalPages.Page], by byteCount: Int) throws(SQLiteError) {
        var lists: [(name: PageName, entries: [PageEntry])] = []
        var whole: [(name: PageName, piece: JournalLimits.Piece)] = []
        for (name, bytes) in all {
            guard let week = name.week, name.place != .watched(week) else { continue }
            if case .entries = name.place, let entries = try? PageEntry.entries(in: bytes) {
                lists.append((name, entries))
            } else {
                let end: Timestamp = min(week.span.end, transaction.now)
                whole.append((name, .init(worth: .notable, end: end, byteCount: bytes.count + JournalLimits.overhead)))
            }
        }
        let pieces: [JournalLimits.Piece] = whole.map(\.piece) + JournalLimits.pieces(of: lists.flatMap(\.entries))
        let lost: Set<Int> = JournalLimits.cut(pieces, by: byteCount)
        for index in lost { head.noteLoss(before: pieces[index].end.wholeSeconds + .seconds(1)) }
        for index in whole.indices where lost.contains(index) { try transaction.write(nil, to: whole[index].name) }
        var offset: Int = whole.count
        for (name, entries) in lists {
            let left: [PageEntry] = entries.indices.filter { !lost.contains(offset + $0) }.map { entries[$0] }
            if left.count < entries.count { try write(left, to: name) }
            offset += entries.count
        }
    }

    // MARK: Pages

    private mutating func readable(_ page: [UInt8]) -> [PageEntry]? {
        let entries: [PageEntry]? = try? PageEntry.entries(in: page)
        if entries == nil { head.noteLoss(before: transaction.now.wholeSeconds) }
        return entries
    }

    private func write(_ entries: [PageEntry], to name: PageName) throws(SQLiteError) {
        try transaction.write(entries.isEmpty ? nil : PageEntry.page(of: entries), to: name)
    }

    private func saveHead() throws(SQLiteError) {
        if head != storedHead { try transaction.write(head.page, to: PageName(subject, .head)) }
    }
}
