import Etcd
package import Model

/// The changes that the gateway makes to answers of etcd; all other bytes stay, the header included.
///
/// Each function returns nil if the answer cannot be read.
package enum AnswerEdits {
    /// Gives the members of a list the gateway's URLs, so that clients which follow the list stay at the gateway.
    ///
    /// A member that has never started keeps its empty list. `fields` are the numbers of the fields with members.
    package static func members(
        _ message: UnsafeRawBufferPointer, fields: ClosedRange<Int>, endpoints: [String]
    ) -> [UInt8]? {
        try? replacing(fields, in: message) { member in
            var isFirst = true
            return [
                try replacing(4...4, in: member) { _ in
                    defer { isFirst = false }
                    return isFirst ? endpoints.map { [UInt8]($0.utf8) } : []
                }
            ]
        }
    }

    /// Lowers the version in a Status to that of the oldest member, because kube-apiserver chooses features by it.
    package static func status(_ message: UnsafeRawBufferPointer, lowest: EtcdVersion) -> [UInt8]? {
        try? replacing(2...2, in: message) { text in
            let isNewer = EtcdVersion(String(decoding: text, as: UTF8.self)).map { $0 > lowest } ?? false
            return [isNewer ? [UInt8](lowest.description.utf8) : [UInt8](text)]
        }
    }

    /// Replaces the token in the answer to a login; `mark` gets the token and the name in the request.
    package static func login(
        _ message: UnsafeRawBufferPointer, request: UnsafeRawBufferPointer, mark: ([UInt8], [UInt8]) -> [UInt8]
    ) -> [UInt8]? {
        let user = (try? [UInt8](ProtobufReader.slice(1, in: request))) ?? []
        return try? replacing(2...2, in: message) { [mark([UInt8]($0), user)] }
    }

    /// Copies a message; each of the fields is replaced by as many as `values` returns.
    private static func replacing(
        _ fields: ClosedRange<Int>, in message: UnsafeRawBufferPointer,
        with values: (UnsafeRawBufferPointer) throws -> [[UInt8]]
    ) throws -> [UInt8] {
        var result: [UInt8] = []
        var reader = ProtobufReader(message)
        var begin = 0
        while let field = try reader.next() {
            if fields.contains(field.number) {
                var writer = ProtobufWriter()
                for value in try values(try reader.bytes(field)) { writer.bytes(field.number, value, isRequired: true) }
                result += writer.bytes
            } else {
                try reader.skip(field)
                result += message[begin..<reader.offset]
            }
            begin = reader.offset
        }
        return result
    }
}
