internal import Model

/// An incident or a change, as the journal stores it.
enum PageEntry: Sendable, Equatable {
    case incident(Incident)
    case change(RecordedChange)

    /// The time by which it is filed and expires.
    var end: Timestamp {
        switch self {
        case .incident(let incident): incident.end ?? incident.start
        case .change(let change): change.end ?? change.time
        }
    }

    var byteCount: Int { Self.page(of: [self]).count - 1 }

    static func page(of entries: [PageEntry]) -> [UInt8] {
        Packer.page { page in
            for entry in entries {
                switch entry {
                case .incident(let incident): page.add(1, message: incident.pack)
                case .change(let change): page.add(2, message: change.pack)
                }
            }
        }
    }

    /// Reads a page; with a period, only the entries that touch it are decoded.
    static func entries(in page: [UInt8], during period: TimeSpan? = nil) throws(UnreadablePage) -> [PageEntry] {
        var (reader, entries): (Unpacker, [PageEntry]) = (try Unpacker(page: page), [])
        while let field = try reader.next() {
            guard field.tag == 1 || field.tag == 2 else { continue }
            var body: Unpacker = reader.message(field)
            let (start, end): (Timestamp, Timestamp?) = try body.times()
            if let period {
                let last: Timestamp? = field.tag == 1 ? end : end ?? start
                guard start <= period.end, last ?? period.start >= period.start else { continue }
            }
            entries.append(
                field.tag == 1
                    ? .incident(try Incident(&body, start, end)) : .change(try RecordedChange(&body, start, end)))
        }
        return entries
    }
}

extension Timestamp {
    var journalMilliseconds: Int64 { nanosecondsSinceEpoch / 1_000_000 }

    init(journalMilliseconds: Int64) { self.init(nanosecondsSinceEpoch: journalMilliseconds &* 1_000_000) }
}

extension Packer {
    /// The two fields with which each entry begins.
    fileprivate mutating func addTimes(_ start: Timestamp, _ end: Timestamp?) {
        add(1, number: start.journalMilliseconds)
        add(2, number: end.map { $0.journalMilliseconds - start.journalMilliseconds + 1 } ?? 0)
    }
}

extension Unpacker {
    fileprivate mutating func times() throws(UnreadablePage) -> (Timestamp, Timestamp?) {
        guard let start = try next(), let length = try next(), start.tag == 1, length.tag == 2 else {
            throw UnreadablePage()
        }
        let end: Timestamp = Timestamp(journalMilliseconds: start.number &+ length.number &- 1)
        return (Timestamp(journalMilliseconds: start.number), length.number == 0 ? nil : end)
    }
}

extension Incident {
    /// The stored numbers are the places in these lists.
    private static let severities: [Severity] = [.info, .warning, .critical]
    private static let impacts: [Impact] = [.serving, .unknown, .noWrites, .noQuorum]

    fileprivate func pack(_ packer: inout Packer) {
        packer.addTimes(start, end)
        packer.add(3, text: code.rawValue)
        for member in members { packer.add(4, text: member) }
        packer.add(5, unlessEmpty: source)
        packer.add(6, number: Self.severities.firstIndex(of: severity).map { Int64($0) })
        packer.add(7, unlessEmpty: message)
        packer.add(8, number: Self.impacts.firstIndex(of: impact).map { Int64($0) })
        packer.add(9, unlessEmpty: endedBy)
        packer.add(10, unlessEmpty: plannedWork)
        guard !spells.isEmpty else { return }
        packer.add(11) { list in
            var last: Int64 = start.secondsSinceEpoch
            for spell in spells {
                list.add(spell.start.secondsSinceEpoch - last)
                last = spell.start.secondsSinceEpoch
                list.add(spell.end.secondsSinceEpoch - last)
                list.add(Int64(spell.count))
                list.add(spell.duration.components.seconds)
            }
        }
    }

    fileprivate init(_ reader: inout Unpacker, _ start: Timestamp, _ end: Timestamp?) throws(UnreadablePage) {
        self.init()
        (self.start, self.end) = (start, end)
        while let field = try reader.next() {
            switch field.tag {
            case 3: code = FindingCode(rawValue: reader.text(field))
            case 4: members.append(reader.text(field))
            case 5: source = reader.text(field)
            case 6: severity = Self.severities.indices.contains(field.count) ? Self.severities[field.count] : .warning
            case 7: message = reader.text(field)
            case 8: impact = Self.impacts.indices.contains(field.count) ? Self.impacts[field.count] : .unknown
            case 9: endedBy = reader.text(field)
            case 10: plannedWork = reader.text(field)
            case 11:
                var (list, last): (Unpacker, Int64) = (reader.message(field), start.secondsSinceEpoch)
                while !list.isAtEnd {
                    last &+= try list.number()
                    let span: TimeSpan = TimeSpan(seconds: last, length: try list.number())
                    let count: Int = Int(Int32(clamping: try list.number()))
                    let duration: Duration = .seconds(try list.number())
                    spells.append(Spell(span, count: count, duration: min(max(.zero, duration), span.duration)))
                }
            default: break
            }
        }
    }
}

extension RecordedChange {
    /// The stored number is the place in this list.
    private static let actions: [Action] = [.created, .changed, .deleted, .performed]

    fileprivate func pack(_ packer: inout Packer) {
        packer.addTimes(time, end)
        packer.add(3, unlessEmpty: user)
        packer.add(4, number: Self.actions.firstIndex(of: action).map { Int64($0) })
        packer.add(5, unlessEmpty: kind)
        packer.add(6, unlessEmpty: name)
        for field in changedFields {
            packer.add(7) { inner in
                inner.add(1, text: field.path)
                inner.add(2, text: field.from)
                inner.add(3, text: field.to)
            }
        }
        packer.add(8, number: omittedFields == 0 ? nil : Int64(omittedFields))
        for effect in effects { packer.add(9, text: effect) }
        packer.add(10, number: isPlanned ? 1 : nil)
        packer.add(11, number: isDangerous ? 1 : nil)
        packer.add(12, number: count == 1 ? nil : Int64(count))
    }

    fileprivate init(_ reader: inout Unpacker, _ time: Timestamp, _ end: Timestamp?) throws(UnreadablePage) {
        self.init()
        (self.time, self.end) = (time, end)
        while let field = try reader.next() {
            switch field.tag {
            case 3: user = reader.text(field)
            case 4: action = Self.actions.indices.contains(field.count) ? Self.actions[field.count] : .performed
            case 5: kind = reader.text(field)
            case 6: name = reader.text(field)
            case 7:
                var (inner, changed): (Unpacker, ChangedField) = (reader.message(field), ChangedField())
                while let part = try inner.next() {
                    if part.tag == 1 { changed.path = inner.text(part) }
                    if part.tag == 2 { changed.from = inner.text(part) }
                    if part.tag == 3 { changed.to = inner.text(part) }
                }
                changedFields.append(changed)
            case 8: omittedFields = field.count
            case 9: effects.append(reader.text(field))
            case 10: isPlanned = field.number != 0
            case 11: isDangerous = field.number != 0
            case 12: count = field.count
            default: break
            }
        }
    }
}
