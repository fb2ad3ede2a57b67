import Etcd
import Model
import Traffic

/// A request of etcd as bytes, for the tests of summaries and limits.
struct SampleRequest: Sendable {
    var method: EtcdMethod
    var message: [UInt8] = []

    static func range(_ key: String, to end: String = "", limit: Int64 = 0, serializable: Bool = false) -> Self {
        Self(.range) {
            $0.string(1, key)
            $0.string(2, end)
            $0.int64(3, limit)
            $0.bool(7, serializable)
        }
    }

    /// A read of all keys with a prefix that ends with a slash.
    static func list(_ prefix: String, limit: Int64 = 0) -> Self {
        range(prefix, to: prefix.dropLast() + "0", limit: limit)
    }

    static func put(_ key: String, bytes: Int = 3) -> Self {
        Self(.put) {
            $0.string(1, key)
            $0.bytes(2, [UInt8](repeating: 7, count: bytes))
        }
    }

    static func delete(_ key: String) -> Self { Self(.deleteRange) { $0.string(1, key) } }

    static func txn(comparing key: String = "", to end: String = "", _ success: [Self], else failure: [Self] = [])
        -> Self
    {
        Self(.txn) { writer in
            writer.message(1) {
                $0.string(3, key)
                $0.string(64, end)
            }
            for (field, operations) in [(2, success), (3, failure)] {
                for operation in operations {
                    let number = ([.range, .put, .deleteRange, .txn].firstIndex(of: operation.method) ?? 0) + 1
                    writer.message(field) { $0.bytes(number, operation.message, isRequired: true) }
                }
            }
        }
    }

    /// An update as kube-apiserver sends it.
    static func update(_ key: String) -> Self { txn(comparing: key, [put(key)], else: [range(key)]) }

    /// A deletion as kube-apiserver sends it.
    static func removal(_ key: String) -> Self { txn(comparing: key, [delete(key)], else: [range(key)]) }

    static func framed(_ message: [UInt8]) -> [UInt8] {
        [0] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: message.count >> $0) } + message
    }

    /// The fields of a `RangeResponse`.
    static func rangeAnswer(keys: Int, count: Int64, valueBytes: Int = 200, revision: Int64 = 77) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) {
            $0.uint64(1, .max)
            $0.int64(3, revision)
        }
        for index in 0..<keys {
            writer.message(2) {
                $0.string(1, "key\(index)")
                $0.int64(4, 9)
                $0.bytes(5, [UInt8](repeating: 0x20, count: valueBytes))
            }
        }
        writer.bool(3, count > keys)
        writer.int64(4, count)
        return writer.bytes
    }

    func summarized<Result>(_ body: (RequestSummary) throws -> Result) rethrows -> Result {
        try Self.framed(message).withUnsafeBytes { try body(RequestSummary(method, body: $0)) }
    }
}

extension SampleRequest {
    init(_ method: EtcdMethod, _ fields: (inout ProtobufWriter) -> Void) {
        var writer = ProtobufWriter()
        fields(&writer)
        self.init(method: method, message: writer.bytes)
    }
}
