internal import Model

/// The times in which a controller watched, and which ended in one week.
struct WatchedPage: Equatable {
    private static let limit: Int = 1024

    /// In order, and in whole seconds.
    private(set) var spans: [TimeSpan] = []

    /// Adds spans; above the limit the shortest ones become Unknown, because a gap must never become good.
    mutating func add(_ new: [TimeSpan]) {
        spans = (spans + new.map { TimeSpan($0.start.wholeSeconds, $0.end.wholeSeconds) }).joined
        guard spans.count > Self.limit, let last = spans.last else { return }
        spans = (spans.dropLast().sorted { $0.duration > $1.duration }.prefix(Self.limit - 1) + [last]).joined
    }

    var page: [UInt8] {
        Packer.page { page in
            page.add(1) { list in
                var last: Int64 = 0
                for span in spans {
                    list.add(span.start.secondsSinceEpoch - last)
                    last = span.start.secondsSinceEpoch
                    list.add(span.end.secondsSinceEpoch - last)
                }
            }
        }
    }
}

extension WatchedPage {
    /// Reads a page; one that is unreadable has no times.
    init(page: [UInt8]) {
        self.init()
        do throws(UnreadablePage) {
            var reader: Unpacker = try Unpacker(page: page)
            while let field = try reader.next() {
                var (list, last): (Unpacker, Int64) = (reader.message(field), 0)
                while field.tag == 1, !list.isAtEnd {
                    last &+= try list.number()
                    spans.append(TimeSpan(seconds: last, length: try list.number()))
                }
            }
        } catch {
            spans = []
        }
    }
}

extension TimeSpan {
    init(seconds: Int64, length: Int64) {
        self.init(Timestamp(secondsSinceEpoch: seconds), Timestamp(secondsSinceEpoch: seconds &+ length))
    }
}
