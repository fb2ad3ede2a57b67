internal import Model

/// The writes that change only the history; each is made in several commits if a shared log needs that.
struct JournalWriter {
    let writer: RecordWriter
    /// The term in which the controller must still lead; nil if it need not lead.
    let term: Int64?

    /// Adds to the history; the watched times come last, because they vouch for the rest.
    func record(_ writes: [JournalWrite]) async throws(StoreError) {
        let ordered: [JournalWrite] = writes.filter { !$0.isWatched } + writes.filter(\.isWatched)
        try await inParts(ordered, longest: writer.options.log == nil ? 4096 : 256) {
            (part, transaction) throws(StoreError) in
            try JournalEditor.record(part, in: transaction, limits: writer.options.journalLimits)
        }
    }

    /// Cuts some subjects to a limit, and removes what has expired at a time, if one is given.
    func tidy(_ subjects: [JournalSubject], limit: Int, expiringAt time: Timestamp? = nil) async throws(StoreError) {
        try await inParts(subjects, longest: 32) { (part, transaction) throws(StoreError) in
            try transaction.translating { () throws(SQLiteError) in
                for subject in part {
                    var editor: JournalEditor = try JournalEditor(subject, in: transaction)
                    try editor.tidy(limit: limit, expiringAt: time)
                }
            }
        }
    }

    private func inParts<Element: Sendable>(
        _ all: [Element], longest: Int, _ body: @Sendable ([Element], RecordTransaction) throws(StoreError) -> Void
    ) async throws(StoreError) {
        var (rest, length): (ArraySlice<Element>, Int) = (all[...], longest)
        while !rest.isEmpty {
            let part: [Element] = Array(rest.prefix(length))
            let unwieldy: Bool? = part.count > 1 ? false : nil
            let isStored: Bool = try await writer.write(term: term, ifUnwieldy: unwieldy, journal: .alone) {
                (transaction) throws(StoreError) -> Bool in
                try body(part, transaction)
                return true
            }
            if isStored { rest = rest.dropFirst(part.count) } else { length = part.count / 2 }
        }
    }
}

/// What a write has to do with the journal.
enum JournalShare {
    /// Its entries are in the same commit.
    case beside
    /// Its entries follow, because the commit would be too large with them.
    case later
    /// It changes nothing else.
    case alone
}

/// What a write leaves to do for the history after its commit.
struct JournalRest: Sendable {
    private var writes: [JournalWrite] = []
    private var oversized: [JournalSubject] = []

    /// Adds the entries for the changes of a transaction to it, or keeps them for later.
    ///
    /// - Throws: The error that kept them out; it has undone nothing else, unless SQLite has ended the transaction.
    mutating func note(_ transaction: RecordTransaction, _ share: JournalShare, limits: JournalLimits)
        throws(StoreError)
    {
        let entries: [JournalWrite] = JournalNote.writes(for: transaction.changes, at: transaction.now)
        writes = entries
        if share == .beside, !entries.isEmpty {
            try transaction.attempt { (_) throws(StoreError) in
                try JournalEditor.record(entries, in: transaction, limits: limits)
            }
            writes = []
        }
        oversized = transaction.oversized
    }

    /// Does the rest; the write has succeeded, whatever becomes of it.
    func finish(with writer: RecordWriter) async {
        let journal: JournalWriter = JournalWriter(writer: writer, term: nil)
        // While the store takes no writes, no watched time is stored either. The regular tidying cuts too.
        if !writes.isEmpty { try? await journal.record(writes) }
        if !oversized.isEmpty { try? await journal.tidy(oversized, limit: writer.options.journalLimits.subject) }
    }
}

extension JournalWrite {
    fileprivate var isWatched: Bool { if case .watched = entry { true } else { false } }
}
