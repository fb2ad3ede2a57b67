internal import Model

/// What the journal knows about a subject apart from its entries.
struct JournalHead: Sendable, Equatable {
    var uid: String = ""
    var labels: [String: String] = [:]
    var removalTime: Timestamp?
    var firstTime: Timestamp?
    var completeSince: Timestamp?

    /// Notes that entries before a time are missing.
    mutating func noteLoss(before time: Timestamp) {
        completeSince = max(completeSince ?? time, time)
    }

    var page: [UInt8] {
        Packer.page { page in
            page.add(1, unlessEmpty: uid)
            for (key, value) in labels.sorted(by: { $0.key < $1.key }) {
                page.add(2) { label in
                    label.add(1, text: key)
                    label.add(2, text: value)
                }
            }
            page.add(3, number: removalTime?.secondsSinceEpoch)
            page.add(4, number: firstTime?.secondsSinceEpoch)
            page.add(5, number: completeSince?.secondsSinceEpoch)
        }
    }
}

extension JournalHead {
    /// Reads a page; one that is unreadable vouches for nothing before `now`.
    init(page: [UInt8], at now: Timestamp) {
        self.init()
        do throws(UnreadablePage) {
            var reader: Unpacker = try Unpacker(page: page)
            while let field = try reader.next() {
                switch field.tag {
                case 1: uid = reader.text(field)
                case 2:
                    var label: Unpacker = reader.message(field)
                    guard let key = try label.next(), let value = try label.next() else { throw UnreadablePage() }
                    labels[label.text(key)] = label.text(value)
                case 3: removalTime = Timestamp(secondsSinceEpoch: field.number)
                case 4: firstTime = Timestamp(secondsSinceEpoch: field.number)
                case 5: completeSince = Timestamp(secondsSinceEpoch: field.number)
                default: break
                }
            }
        } catch {
            self = JournalHead(completeSince: now.wholeSeconds)
        }
    }
}
