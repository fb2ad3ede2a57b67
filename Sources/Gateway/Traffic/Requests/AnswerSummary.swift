public import Model

/// The size, revision and number of keys of an answer, read while its bytes pass.
///
/// The bytes can be cut anywhere. Keys and values are skipped by their length, so a large answer costs little, and the
/// `count` at its end is found without a buffer.
public struct AnswerSummary: Sendable {
    /// The number of bytes so far, with gRPC's prefixes.
    public private(set) var bytes: Int = 0
    /// The number of messages that have begun.
    public private(set) var messages: Int = 0
    /// The revision in the last header; nil if there was none.
    public private(set) var revision: Int64?
    /// The number of keys in the ranges that were read or deleted, whatever the limit was.
    public private(set) var count: Int64 = 0
    /// The number of keys that reads returned.
    public private(set) var keys: Int = 0
    /// Whether a read left out keys because of its limit.
    public private(set) var hasMore: Bool = false
    /// Whether the comparisons of a transaction succeeded.
    public private(set) var succeeded: Bool = false
    /// Whether the bytes were understood; if not, only `bytes` is reliable.
    public private(set) var isReadable: Bool = true

    /// The types of messages whose fields are read.
    private enum Message: UInt8 {
        case opaque, plain, header, range, rangeStream, deletion, transaction, operation
    }

    private enum Expectation: UInt8 {
        case prefix, tag, number, length
    }

    private let root: Message
    private var expected: Expectation = .prefix
    /// The open messages, outermost first, and the positions at which they end.
    private var open: SIMD8<UInt8> = .zero
    private var ends: SIMD8<Int> = .zero
    private var depth: Int = 0
    /// The position of the next byte that matters.
    private var resume: Int = 0
    private var field: UInt64 = 0
    private var number: UInt64 = 0
    private var digits: Int = 0

    /// Creates the summary of an answer that has not begun.
    public init(_ method: EtcdMethod) {
        root =
            switch method {
            case .range: .range
            case .rangeStream: .rangeStream
            case .deleteRange: .deletion
            case .txn: .transaction
            case .unknown, .healthCheck, .healthWatch: .opaque
            default: .plain
            }
    }

    /// Whether at least one message has arrived and the bytes end with a whole message.
    public var isComplete: Bool {
        isReadable && messages > 0 && expected == .prefix && digits == 0 && resume <= bytes
    }

    /// Reads the next bytes of the answer's body.
    public mutating func read(_ chunk: UnsafeRawBufferPointer) {
        let start = bytes
        bytes += chunk.count
        while isReadable, resume < bytes {
            let byte = chunk[resume - start]
            resume += 1
            if expected == .prefix { readPrefix(byte) } else { readDigit(byte) }
        }
    }

    private var current: Message { Message(rawValue: open[depth - 1]) ?? .opaque }

    private mutating func readPrefix(_ byte: UInt8) {
        number = number << 8 | UInt64(byte)
        digits += 1
        guard digits == 5 else { return }
        // The first byte is not 0 if the message is compressed.
        isReadable = number >> 32 == 0
        messages += 1
        let length = Int(number & 0xffff_ffff)
        (number, digits) = (0, 0)
        enter(root, length: length)
    }

    private mutating func readDigit(_ byte: UInt8) {
        guard digits < 10, resume <= ends[depth - 1] else {
            isReadable = false
            return
        }
        number |= UInt64(byte & 0x7f) &<< UInt64(7 * digits)
        digits += 1
        guard byte < 0x80 else { return }
        let value = number
        (number, digits) = (0, 0)
        switch expected {
        case .tag, .prefix:
            field = value >> 3
            switch value & 7 {
            case 0: expected = .number
            case 2: expected = .length
            case 1: enter(.opaque, length: 8)
            case 5: enter(.opaque, length: 4)
            default: isReadable = false
            }
        case .number:
            note(Int64(bitPattern: value))
            enter(.opaque, length: 0)
        case .length: enter(child(), length: Int(clamping: value))
        }
    }

    /// Opens a message, or skips it, and closes the messages that end there.
    private mutating func enter(_ message: Message, length: Int) {
        guard depth == 0 || length <= ends[depth - 1] - resume else {
            isReadable = false
            return
        }
        if message == .opaque || depth == open.scalarCount {
            resume += length
        } else {
            open[depth] = message.rawValue
            ends[depth] = resume + length
            depth += 1
        }
        while depth > 0, ends[depth - 1] == resume { depth -= 1 }
        expected = depth == 0 ? .prefix : .tag
    }

    /// The type of the field that begins; the numbers are those of etcd's rpc.proto.
    private mutating func child() -> Message {
        switch (current, field) {
        case (.rangeStream, 1), (.operation, 1): return .range
        case (.operation, 3): return .deletion
        case (.operation, 4): return .transaction
        case (.transaction, 3): return .operation
        case (.range, 2):
            keys += 1
            return .opaque
        case (.range, 1), (.plain, 1), (.deletion, 1), (.transaction, 1):
            // The headers inside a transaction can show the revision before it.
            return depth == 1 || root == .rangeStream ? .header : .opaque
        default: return .opaque
        }
    }

    private mutating func note(_ value: Int64) {
        switch (current, field) {
        case (.header, 3): revision = value
        case (.range, 3): hasMore = hasMore || value != 0
        case (.range, 4), (.deletion, 2): count = min(count + min(max(value, 0), 1 << 60), 1 << 60)
        case (.transaction, 2) where depth == 1: succeeded = value != 0
        default: break
        }
    }
}
