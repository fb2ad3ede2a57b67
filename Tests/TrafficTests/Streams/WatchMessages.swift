import Etcd

/// A watch request, encoded and read without the code under test.
enum Asked: Equatable {
    case create(key: UInt8, start: Int64 = 0, id: Int64 = 0, notices: Bool = false, fragments: Bool = false)
    case cancel(Int64)
    case progress

    init(_ bytes: [UInt8]) throws {
        let (kind, body) = try Fields(bytes).slices[0]
        let fields = try Fields(body)
        switch kind {
        case 1:
            self = .create(
                key: fields.slices[0].1[0], start: fields[3], id: fields[7], notices: fields[4] != 0,
                fragments: fields[8] != 0)
        case 2: self = .cancel(fields[1])
        default: self = .progress
        }
    }

    var bytes: [UInt8] {
        var writer = ProtobufWriter()
        switch self {
        case .create(let key, let start, let id, let notices, let fragments):
            writer.message(1) {
                $0.bytes(1, [key])
                $0.int64(3, start)
                $0.bool(4, notices)
                $0.int64(7, id)
                $0.bool(8, fragments)
            }
        case .cancel(let id): writer.message(2) { $0.int64(1, id) }
        case .progress: writer.message(3) { _ in }
        }
        return writer.bytes
    }
}

/// A watch answer, encoded and read without the code under test.
struct Reply: Equatable {
    struct Event: Equatable, ExpressibleByIntegerLiteral {
        var revision: Int64
        var value: [UInt8] = []
    }

    var id: Int64
    var revision: Int64
    var isCreated = false
    var isCancelled = false
    var compacted: Int64 = 0
    var reason = ""
    var isFragment = false
    var events: [Event] = []

    static func created(_ id: Int64, at revision: Int64) -> Reply { Reply(id: id, revision: revision, isCreated: true) }

    static func progress(_ revision: Int64) -> Reply { Reply(id: -1, revision: revision) }

    static func denied(_ reason: String) -> Reply {
        Reply(id: -1, revision: 9, isCreated: true, isCancelled: true, reason: reason)
    }

    var bytes: [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { $0.int64(3, revision) }
        writer.int64(2, id)
        writer.bool(3, isCreated)
        writer.bool(4, isCancelled)
        writer.int64(5, compacted)
        writer.string(6, reason)
        writer.bool(7, isFragment)
        for event in events {
            writer.message(11) { change in
                change.message(2) {
                    $0.int64(3, event.revision)
                    $0.bytes(5, event.value)
                }
                // The previous value has an older revision, which must not be taken for the position.
                change.message(3) { $0.int64(3, 1) }
            }
        }
        return writer.bytes
    }
}

extension Reply.Event {
    init(integerLiteral value: Int64) { self.init(revision: value) }
}

extension Reply {
    init(_ bytes: [UInt8]) throws {
        let fields = try Fields(bytes)
        self.init(
            id: fields[2], revision: try Fields(fields.slice(1))[3], isCreated: fields[3] != 0,
            isCancelled: fields[4] != 0, compacted: fields[5], reason: String(decoding: fields.slice(6), as: UTF8.self),
            isFragment: fields[7] != 0)
        events = try fields.slices.filter { $0.0 == 11 }.map {
            let value = try Fields(try Fields($0.1).slice(2))
            return Event(revision: value[3], value: value.slice(5))
        }
    }
}

/// The fields of a message.
struct Fields {
    var numbers: [Int: Int64] = [:]
    var slices: [(Int, [UInt8])] = []

    init(_ bytes: [UInt8]) throws {
        try bytes.lend {
            var reader = ProtobufReader($0)
            while let field = try reader.next() {
                if field.wireType == .varint {
                    numbers[field.number] = try reader.int64(field)
                } else {
                    slices.append((field.number, try reader.array(field)))
                }
            }
        }
    }

    subscript(number: Int) -> Int64 { numbers[number] ?? 0 }

    func slice(_ number: Int) -> [UInt8] { slices.first { $0.0 == number }?.1 ?? [] }
}
