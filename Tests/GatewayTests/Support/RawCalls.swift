import Etcd
import Transport

/// Calls that are made exactly once, so that a test sees each error.
extension GRPCChannel {
    /// Makes a call, and returns the bytes of its answer.
    @discardableResult
    func once(
        _ method: String, timeout: Duration = .seconds(180), metadata: [(name: String, value: String)] = [],
        _ write: (inout ProtobufWriter) -> Void = { _ in }
    ) async throws(GRPCError) -> [UInt8] {
        var request = ProtobufWriter()
        write(&request)
        let options = CallOptions(timeout: timeout, metadata: metadata)
        return try await unary(method, request.bytes, options: options).withBytes { Array($0) }
    }

    func put(_ key: String, _ value: String, timeout: Duration = .seconds(180)) async throws(GRPCError) {
        try await once("/etcdserverpb.KV/Put", timeout: timeout) {
            $0.string(1, key)
            $0.string(2, value)
        }
    }

    /// The value of a key; nil if it does not exist.
    func get(_ key: String, isSerializable: Bool = false) async throws -> String? {
        let answer = try await once("/etcdserverpb.KV/Range") {
            $0.string(1, key)
            $0.bool(7, isSerializable)
        }
        return try answer.field(2).map { String(decoding: try $0.field(5) ?? [], as: UTF8.self) }
    }
}

extension [UInt8] {
    /// The first field with this number in a protobuf message, if it has a length.
    func field(_ number: Int) throws -> [UInt8]? {
        try withUnsafeBytes { bytes in
            var reader = ProtobufReader(bytes)
            while let field = try reader.next() {
                if field.number == number { return try reader.array(field) }
                try reader.skip(field)
            }
            return nil
        }
    }

    /// The first number with this field number in a protobuf message; 0 if there is none.
    func number(_ number: Int) throws -> UInt64 {
        try withUnsafeBytes { bytes in
            var reader = ProtobufReader(bytes)
            while let field = try reader.next() {
                if field.number == number { return try reader.uint64(field) }
                try reader.skip(field)
            }
            return 0
        }
    }
}

/// The gRPC error of some work; nil if it succeeds.
func failure(_ work: () async throws -> Void) async throws -> GRPCError? {
    do {
        try await work()
        return nil
    } catch let error as GRPCError {
        return error
    }
}
