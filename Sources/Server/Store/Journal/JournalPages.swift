internal import Crypto
internal import Model

/// Seven days, counted from 1970; the journal files and expires by them.
struct JournalWeek: Sendable, Hashable {
    private static let seconds: Int64 = 7 * 86400

    let number: Int64

    var span: TimeSpan { TimeSpan(seconds: number &* Self.seconds, length: Self.seconds) }

    /// Whether all that ended in it is older than the history keeps.
    func hasExpired(at now: Timestamp) -> Bool { span.end <= now - JournalExcerpt.retention }
}

extension JournalWeek {
    init(of time: Timestamp) { number = max(0, time.secondsSinceEpoch) / Self.seconds }

    /// The time by which weeks expire.
    ///
    /// A clock that has jumped ahead must not remove the history. So an unwatched time of more than a week counts only
    /// a day after its end.
    static func expiryTime(at now: Timestamp, watched: [TimeSpan]) -> Timestamp {
        guard let first = watched.first?.start else { return now }
        let (week, day): (Duration, Duration) = (.seconds(Self.seconds), .seconds(86400))
        let gaps: [TimeSpan] = watched.gaps(in: TimeSpan(first, now))
        return gaps.first { $0.duration > week && now < $0.end + day }?.start ?? now
    }
}

/// The name of a page of the journal.
struct PageName: Sendable, Equatable {
    enum Place: Sendable, Equatable {
        case head
        /// An open incident, by a hash of its identity.
        case open(String)
        case entries(JournalWeek, part: Int)
        case tallies(JournalWeek)
        case watched(JournalWeek)
    }

    let subject: JournalSubject
    let place: Place

    init(_ subject: JournalSubject, _ place: Place) {
        self.subject = subject
        self.place = place
    }

    init(_ subject: JournalSubject, open incident: Incident) {
        let identity: [String] = [incident.code.rawValue, incident.source, "\(incident.start)"]
        let hash: [UInt8] = SHA256.hash(Array(identity.joined(separator: "\n").utf8))
        self.init(subject, .open(String(hash.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 36)))
    }

    /// Reads a name; nil for a page of a later version.
    ///
    /// A report reads thousands of names, so this makes no list of words, and no subject that is known.
    init?(_ bytes: [UInt8], of known: JournalSubject? = nil) {
        var position: Int = 0
        func next() -> Range<Int> {
            let start: Int = min(position, bytes.count)
            var end: Int = start
            while end < bytes.count, bytes[end] != UInt8(ascii: "/") { end += 1 }
            position = end + 1
            return start..<end
        }
        func text(_ word: Range<Int>) -> String { String(decoding: bytes[word], as: UTF8.self) }
        func letter(_ word: Range<Int>) -> Unicode.Scalar { word.count == 1 ? .init(bytes[word.lowerBound]) : " " }
        let folder: Unicode.Scalar = letter(next())
        let (namespace, name, third): (Range<Int>, Range<Int>, Range<Int>) = (next(), next(), next())
        let week: JournalWeek? = Int64(text(third)).map { JournalWeek(number: $0) }
        let place: Place
        switch (folder, week, letter(next())) {
        case ("h", _, _): place = .head
        case ("o", _, _): place = .open(text(third))
        case ("p", let week?, "e"): place = .entries(week, part: Int(UInt32(text(next())) ?? 0))
        case ("p", let week?, "t"): place = .tallies(week)
        case ("w", let week?, _): place = .watched(week)
        default: return nil
        }
        self.init(known ?? JournalSubject(namespace: text(namespace), name: text(name)), place)
    }

    var text: String {
        switch place {
        case .head: "h/\(subject.namespace)/\(subject.name)"
        case .open(let hash): Self.opens(of: subject) + hash
        case .entries(let week, let part): Self.entries(of: subject, in: week) + String(part)
        case .tallies(let week): Self.weeks(of: subject) + Self.digits(week) + "/t"
        case .watched(let week): Self.watched + "//" + Self.digits(week)
        }
    }

    var week: JournalWeek? {
        switch place {
        case .head, .open: nil
        case .entries(let week, _), .tallies(let week), .watched(let week): week
        }
    }

    // MARK: Folders

    static let opens: String = "o/"
    static let watched: String = "w/"

    static func heads(in namespace: String?) -> String { namespace.map { "h/\($0)/" } ?? "h/" }
    static func opens(of subject: JournalSubject) -> String { "o/\(subject.namespace)/\(subject.name)/" }
    static func weeks(of subject: JournalSubject) -> String { "p/\(subject.namespace)/\(subject.name)/" }

    static func entries(of subject: JournalSubject, in week: JournalWeek) -> String {
        weeks(of: subject) + digits(week) + "/e/"
    }

    /// Five digits, so that names are in the order of time.
    static func digits(_ week: JournalWeek) -> String { String(String(100_000 &+ week.number).dropFirst()) }
}

/// The pages of the journal in the store's file.
///
/// They are rows of the table of records with a kind that no ``KindTable`` has, and without a namespace. So copies,
/// moves and the shared log carry them, while lists, watches and deletions never meet them.
struct JournalPages {
    typealias Page = (name: PageName, bytes: [UInt8])

    static let kind: String = "internal.lodestone.dev/Journal"

    let connection: SQLiteConnection

    func page(_ name: PageName) throws(SQLiteError) -> [UInt8]? {
        try connection.first(
            "SELECT document FROM records WHERE kind = ?1 AND namespace = '' AND name = ?2",
            [.text(Self.kind), .text(name.text)]
        ) { $0.bytes(0) }
    }

    /// The pages whose names begin with a folder, in order, from the name `first` in it.
    func pages(in folder: String, from first: String = "", of known: JournalSubject? = nil) throws(SQLiteError)
        -> [Page]
    {
        var found: [Page] = []
        try connection.query(
            "SELECT name, document FROM records WHERE kind = ?1 AND namespace = '' AND name >= ?2 AND name < ?3 "
                + "ORDER BY name", [.text(Self.kind), .text(folder + first), .text(folder.dropLast() + "0")]
        ) { row in
            if let name = PageName(row.bytes(0), of: known) { found.append((name, row.bytes(1))) }
            return true
        }
        return found
    }

    /// What the pages of a subject's weeks count for the limits.
    func weeksByteCount(of subject: JournalSubject) throws(SQLiteError) -> Int {
        let folder: String = PageName.weeks(of: subject)
        return try connection.first(
            "SELECT ifnull(sum(length(document) + ?4), 0) FROM records "
                + "WHERE kind = ?1 AND namespace = '' AND name >= ?2 AND name < ?3",
            [.text(Self.kind), .text(folder), .text(folder.dropLast() + "0"), .integer(Int64(JournalLimits.overhead))]
        ) { Int($0.integer(0)) } ?? 0
    }

    /// The names and sizes of at most `limit` pages after a name.
    func sizes(after name: String, limit: Int) throws(SQLiteError) -> [(name: String, byteCount: Int)] {
        var found: [(name: String, byteCount: Int)] = []
        try connection.query(
            "SELECT name, length(document) FROM records WHERE kind = ?1 AND namespace = '' AND name > ?2 ORDER BY name",
            [.text(Self.kind), .text(name)]
        ) { row in
            found.append((row.text(0), Int(row.integer(1)) + JournalLimits.overhead))
            return found.count < limit
        }
        return found
    }

    /// Writes or deletes a page.
    func apply(_ change: LoggedChange) throws(SQLiteError) {
        let key: [SQLiteValue] = [.text(Self.kind), .text(change.name)]
        guard let bytes = change.document else {
            return try connection.run("DELETE FROM records WHERE kind = ?1 AND namespace = '' AND name = ?2", key)
        }
        // The uid is no text, so no record can name a page as its owner.
        try connection.run(
            "INSERT INTO records (kind, namespace, name, uid, revision, document) "
                + "VALUES (?1, '', ?2, randomblob(12), ?3, ?4) "
                + "ON CONFLICT (kind, namespace, name) DO UPDATE SET revision = ?3, document = ?4",
            key + [.integer(change.revision), .bytes(bytes)])
    }
}
