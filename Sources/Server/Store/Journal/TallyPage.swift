internal import Model

/// The tallies of a subject in one week, with their sum in front, so that a long period decodes only its edges.
struct TallyPage: Equatable {
    struct Mark: Equatable {
        var second: Int64
        var tally: BackupTally
    }

    /// Above `most` marks, all but the newest `exact` ones are joined by the hour.
    private static let limit: (most: Int, exact: Int) = (768, 256)

    /// By their times.
    private(set) var marks: [Mark] = []

    /// Adds marks, except those that the page has already.
    mutating func add(_ new: [Mark]) {
        let newest: Int64 = marks.last?.second ?? .min
        marks += new.filter { $0.second > newest || !marks.contains($0) }
        marks.sort { $0.second < $1.second }
        guard marks.count > Self.limit.most else { return }
        var hours: [Mark] = []
        for mark in marks.dropLast(Self.limit.exact) {
            if let last = hours.last, last.second / 3600 == mark.second / 3600 {
                hours[hours.count - 1].second = mark.second
                hours[hours.count - 1].tally.add(mark.tally)
            } else {
                hours.append(mark)
            }
        }
        marks = hours + marks.suffix(Self.limit.exact)
    }

    var page: [UInt8] {
        Packer.page { page in
            page.add(1) { sum in marks.reduce(into: BackupTally()) { $0.add($1.tally) }.pack(&sum) }
            page.add(2) { list in
                var last: Int64 = 0
                for mark in marks {
                    list.add(mark.second - last)
                    mark.tally.pack(&list)
                    last = mark.second
                }
            }
        }
    }

    /// The sum of the marks of a week's page that are in a period, with both of its ends.
    static func sum(of page: [UInt8], in week: JournalWeek, during period: TimeSpan) throws(UnreadablePage)
        -> BackupTally
    {
        if period.start <= week.span.start, week.span.end <= period.end {
            var sum: Unpacker = try field(1, of: page)
            return try BackupTally(&sum)
        }
        let (first, last): (Int64, Int64) = (period.start.secondsSinceEpoch, period.end.secondsSinceEpoch)
        var (list, second, sum): (Unpacker, Int64, BackupTally) = (try field(2, of: page), 0, BackupTally())
        while !list.isAtEnd, second <= last {
            second &+= try list.number()
            let tally: BackupTally = try BackupTally(&list)
            if first <= second, second <= last { sum.add(tally) }
        }
        return sum
    }

    private static func field(_ tag: Int64, of page: [UInt8]) throws(UnreadablePage) -> Unpacker {
        var reader: Unpacker = try Unpacker(page: page)
        while let field = try reader.next() {
            if field.tag == tag { return reader.message(field) }
        }
        throw UnreadablePage()
    }
}

extension TallyPage {
    init(page: [UInt8]) throws(UnreadablePage) {
        self.init()
        var (list, second): (Unpacker, Int64) = (try Self.field(2, of: page), 0)
        while !list.isAtEnd {
            second = Timestamp(secondsSinceEpoch: second &+ (try list.number())).secondsSinceEpoch
            marks.append(Mark(second: second, tally: try BackupTally(&list)))
        }
    }
}

extension BackupTally {
    /// Writes a mask of bits, and one number for each bit that is set.
    fileprivate func pack(_ packer: inout Packer) {
        let figures: [Int] = [
            backupsMade, worstExposure.map { Int($0.components.seconds) + 1 } ?? 0, backupsFailed, backupsMissed,
            drillsMade, drillsFailed, drillsMissed, wasUnprotected ? 1 : 0,
        ]
        packer.add(figures.reversed().reduce(Int64(0)) { $0 << 1 | ($1 > 0 ? 1 : 0) })
        for figure in figures where figure > 0 { packer.add(Int64(figure)) }
    }

    fileprivate init(_ reader: inout Unpacker) throws(UnreadablePage) {
        self.init()
        var mask: UInt64 = UInt64(bitPattern: try reader.number())
        while mask != 0 {
            let figure: Int = Int(Int32(clamping: try reader.number()))
            switch mask.trailingZeroBitCount {
            case 0: backupsMade = figure
            case 1: worstExposure = .seconds(Int64(figure) - 1)
            case 2: backupsFailed = figure
            case 3: backupsMissed = figure
            case 4: drillsMade = figure
            case 5: drillsFailed = figure
            case 6: drillsMissed = figure
            case 7: wasUnprotected = true
            default: break
            }
            mask &= mask - 1
        }
    }
}
