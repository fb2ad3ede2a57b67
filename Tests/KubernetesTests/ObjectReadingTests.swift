import Kubernetes
import Model
import TestSupport
import Testing

/// The same bytes as a stored value, as the body of a request, and in a comparison.
struct ObjectReadingTests {
    private typealias Bytes = KubernetesBytes

    private static let name = Bytes.field(1, "a")

    private static func event(metadata: [UInt8] = name, _ rest: [UInt8] = []) -> [UInt8] {
        Bytes.object("v1", "Event", Bytes.field(1, metadata) + rest)
    }

    @Test("A request leaves out unknown fields, and those that a server assigns")
    func fields() throws {
        let metadata = Self.name + Bytes.number(7, 2) + Bytes.field(8, Bytes.number(1, 1_700_000_000))
        let bytes = Self.event(metadata: metadata + Bytes.field(99, "new"))
        let shown: Value = ["name": "a", "generation": 2, "creationTimestamp": "2023-11-14T22:13:20Z", "#99": "new"]
        #expect(try ObjectDecoder.stored(bytes).document["metadata"] == shown)
        #expect(try ObjectDecoder.sent(bytes)["metadata"] == ["name": "a"])
    }

    @Test("A request keeps a zero and drops empty text; a stored object has what kubectl shows")
    func emptiness() throws {
        let bytes = Self.event(Bytes.number(8, 0) + Bytes.field(14, ""))
        #expect(try ObjectDecoder.stored(bytes).document.members?.keys.last == "reportingComponent")
        #expect(try ObjectDecoder.stored(bytes).document["count"] == Value?.none)
        #expect(
            try ObjectDecoder.sent(bytes) == [
                "apiVersion": "v1", "kind": "Event", "metadata": ["name": "a"], "count": 0,
            ])
    }

    @Test("A request keeps the nanoseconds of a time")
    func times() throws {
        let bytes = Self.event(Bytes.field(10, Bytes.number(1, 1_700_000_000) + Bytes.number(2, 123_456_001)))
        #expect(try ObjectDecoder.stored(bytes).document["eventTime"] == "2023-11-14T22:13:20.123456Z")
        #expect(try ObjectDecoder.sent(bytes)["eventTime"] == "2023-11-14T22:13:20.123456001Z")
    }

    @Test("In a request, a map is sorted and the last entry of a key counts")
    func maps() throws {
        let labels = Bytes.entry(11, "b", "1") + Bytes.entry(11, "a", "2") + Bytes.entry(11, "b", "3")
        let sent = try ObjectDecoder.sent(Self.event(metadata: labels))
        #expect(sent[path: "metadata", "labels"]?.json == #"{"a":"2","b":"3"}"#)
    }

    @Test("A request names its kind in any version, and only some kinds")
    func kinds() throws {
        let review = Bytes.object("", "TokenReview", Bytes.field(2, Bytes.field(1, "t")))
        #expect(try ObjectDecoder.sent(review) == ["kind": "TokenReview", "spec": ["token": "t"]])
        #expect(try !ObjectDecoder.stored(review).isKnown)
        #expect(throws: ProtobufProblem.unknownKind("Pod")) { try ObjectDecoder.sent(Bytes.object("v1", "Pod", [])) }
    }

    private static let faults: [(bytes: [UInt8], reason: String)] = [
        (Bytes.field(3, [0xFF]), "\"reason\" is not valid UTF-8"),
        (Bytes.number(3, 1), "\"reason\" has the wrong wire type"),
        (Bytes.field(8, "1"), "\"count\" has the wrong wire type"),
        (Bytes.field(1, Bytes.number(11, 1)), "\"labels\" has the wrong wire type"),
        (Bytes.field(1, Bytes.field(11, Bytes.field(1, [0xFF]))), "\"key\" is not valid UTF-8"),
        (Bytes.field(6, Bytes.field(1, "1")), "\"seconds\" has the wrong wire type"),
        (Bytes.field(6, Bytes.number(1, 9_000_000_000)), "\"firstTimestamp\" is not a time between 1685 and 2255"),
    ]

    @Test("What a request is rejected for does not hide a stored object", arguments: faults)
    func fault(bytes: [UInt8], reason: String) throws {
        #expect(throws: ProtobufProblem.malformed(reason)) { try ObjectDecoder.sent(Self.event(bytes)) }
        #expect(try ObjectDecoder.stored(Self.event(bytes)).kind == "Event")
    }

    @Test("A comparison needs a valid identity, and takes all other fields as bytes")
    func comparison() throws {
        #expect(ObjectFingerprint(stored: Self.event(metadata: Bytes.field(1, [0xFF]))) == nil)
        #expect(ObjectFingerprint(stored: Self.event(metadata: Self.name + Bytes.field(7, "1"))) == nil)
        let fixedSize = try #require(ObjectFingerprint(stored: Self.event([0x1D, 1, 2, 3, 4])))
        let other = try #require(ObjectFingerprint(stored: Self.event([0x1D, 1, 2, 3, 5])))
        #expect(fixedSize.content != other.content)
    }
}
