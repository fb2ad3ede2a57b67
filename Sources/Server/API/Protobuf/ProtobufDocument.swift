package import Kubernetes
package import Model

/// Documents in Kubernetes' protobuf format, which kubectl sends since version 1.32 for kinds that it knows.
///
/// Only a few kinds are sent in this format. The field numbers are those in the `generated.proto` files of Kubernetes'
/// API. Fields that the server sets itself (times, generation) are ignored.
package enum ProtobufDocument {
    /// The first bytes of every document.
    private static let magic: [UInt8] = [0x6B, 0x38, 0x73, 0x00]

    /// The media type.
    static let mediaType = "application/vnd.kubernetes.protobuf"

    /// Parses a document: the magic bytes, then a message `Unknown` with the type and the bytes of the object.
    ///
    /// - Throws: `.malformed`; `.unknownKind` for a kind that is not supported in this format.
    package static func read(_ bytes: [UInt8]) throws(ProtobufProblem) -> Value {
        guard bytes.starts(with: magic) else {
            throw .malformed("the magic bytes of Kubernetes' protobuf format are missing")
        }
        var reader = ProtobufFields(bytes.dropFirst(magic.count))
        var type: Value = [:]
        var content: ArraySlice<UInt8> = []
        while let field = try reader.next() {
            guard case .bytes(let bytes) = field.content else { continue }
            switch field.number {
            case 1: type = try typeMeta.document(bytes)
            case 2: content = bytes
            default: break
            }
        }
        let kind = type["kind"]?.string ?? ""
        guard let message = messages[kind] else { throw .unknownKind(kind) }
        var members: Value.Members = [:]
        members["apiVersion"] = type["apiVersion"]
        members["kind"] = .string(kind)
        for (name, value) in try message.document(content).members ?? [:] {
            members.append(name, value)
        }
        return .object(members)
    }

    private static let typeMeta = ProtobufMessage([(1, "apiVersion", .text), (2, "kind", .text)])

    private static let owner = ProtobufMessage([
        (5, "apiVersion", .text), (1, "kind", .text), (3, "name", .text), (4, "uid", .text), (6, "controller", .flag),
        (7, "blockOwnerDeletion", .flag),
    ])

    private static let metadata = ProtobufMessage([
        (1, "name", .text), (2, "generateName", .text), (3, "namespace", .text), (5, "uid", .text),
        (6, "resourceVersion", .text), (11, "labels", .map(.text)), (12, "annotations", .map(.text)),
        (13, "ownerReferences", .list(.message(owner))), (14, "finalizers", .list(.text)),
    ])

    private static let resourceAttributes = ProtobufMessage([
        (1, "namespace", .text), (2, "verb", .text), (3, "group", .text), (4, "version", .text),
        (5, "resource", .text), (6, "subresource", .text), (7, "name", .text),
    ])

    private static let accessReviewSpec = ProtobufMessage([
        (1, "resourceAttributes", .message(resourceAttributes)),
        (2, "nonResourceAttributes", .message(ProtobufMessage([(1, "path", .text), (2, "verb", .text)]))),
    ])

    private static let reference = ProtobufMessage([
        (1, "kind", .text), (2, "namespace", .text), (3, "name", .text), (4, "uid", .text), (5, "apiVersion", .text),
        (6, "resourceVersion", .text), (7, "fieldPath", .text),
    ])

    private static let event = ProtobufMessage([
        (1, "metadata", .message(metadata)), (2, "involvedObject", .message(reference)), (3, "reason", .text),
        (4, "message", .text), (5, "source", .message(ProtobufMessage([(1, "component", .text), (2, "host", .text)]))),
        (6, "firstTimestamp", .time), (7, "lastTimestamp", .time), (8, "count", .integer), (9, "type", .text),
        (10, "eventTime", .time),
        (11, "series", .message(ProtobufMessage([(1, "count", .integer), (2, "lastObservedTime", .time)]))),
        (12, "action", .text), (13, "related", .message(reference)), (14, "reportingComponent", .text),
        (15, "reportingInstance", .text),
    ])

    private static let messages: [String: ProtobufMessage] = [
        "Namespace": ProtobufMessage([
            (1, "metadata", .message(metadata)),
            (2, "spec", .message(ProtobufMessage([(1, "finalizers", .list(.text))]))),
            (3, "status", .message(ProtobufMessage([(1, "phase", .text)]))),
        ]),
        "Secret": ProtobufMessage([
            (1, "metadata", .message(metadata)), (2, "data", .map(.bytes)), (3, "type", .text),
            (4, "stringData", .map(.text)), (5, "immutable", .flag),
        ]),
        "Event": event,
        "TokenReview": ProtobufMessage([
            (1, "metadata", .message(metadata)),
            (2, "spec", .message(ProtobufMessage([(1, "token", .text), (2, "audiences", .list(.text))]))),
        ]),
        "SelfSubjectAccessReview": ProtobufMessage([
            (1, "metadata", .message(metadata)), (2, "spec", .message(accessReviewSpec)),
        ]),
        "SelfSubjectRulesReview": ProtobufMessage([
            (1, "metadata", .message(metadata)),
            (2, "spec", .message(ProtobufMessage([(1, "namespace", .text)]))),
        ]),
        "SelfSubjectReview": ProtobufMessage([(1, "metadata", .message(metadata))]),
        "DeleteOptions": ProtobufMessage([
            (1, "gracePeriodSeconds", .integer),
            (2, "preconditions", .message(ProtobufMessage([(1, "uid", .text), (2, "resourceVersion", .text)]))),
            (3, "orphanDependents", .flag), (4, "propagationPolicy", .text), (5, "dryRun", .list(.text)),
        ]),
    ]
}
