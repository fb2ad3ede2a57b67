import Model
import TestSupport
import Testing

@testable import Kubernetes

/// The format in which Kubernetes stores objects.
struct ObjectDecoderTests {
    private typealias Bytes = KubernetesBytes

    @Test("A Deployment has the fields and the forms of kubectl")
    func deployment() throws {
        let container =
            Bytes.field(1, "web") + Bytes.field(2, "nginx:1.29")
            + Bytes.field(6, Bytes.field(1, "") + Bytes.number(2, 0) + Bytes.number(3, 8080) + Bytes.field(4, "TCP"))
            + Bytes.field(8, Bytes.field(2, Bytes.field(1, "cpu") + Bytes.field(2, Bytes.field(1, "100m"))))
        let template = Bytes.field(2, Bytes.field(2, container) + Bytes.field(3, "Always"))
        let surge = Bytes.field(2, Bytes.number(1, 1) + Bytes.number(2, 0) + Bytes.field(3, "25%"))
        let strategy = Bytes.field(4, Bytes.field(1, "RollingUpdate") + Bytes.field(2, surge))
        let metadata =
            Bytes.field(1, "web") + Bytes.field(3, "default") + Bytes.number(7, 2)
            + Bytes.field(8, Bytes.number(1, 1_700_000_000) + Bytes.number(2, 0)) + Bytes.entry(11, "app", "web")
            + Bytes.field(17, Bytes.field(1, "kubectl"))
        let spec = Bytes.number(1, 0) + Bytes.field(3, template) + strategy
        let object = try ObjectDecoder.stored(
            Bytes.object("apps/v1", "Deployment", Bytes.field(1, metadata) + Bytes.field(2, spec) + Bytes.field(3, "")))
        let expected: Value = [
            "apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": [
                "name": "web", "namespace": "default", "generation": 2, "creationTimestamp": "2023-11-14T22:13:20Z",
                "labels": ["app": "web"],
            ],
            "spec": [
                "replicas": 0,
                "template": [
                    "spec": [
                        "containers": [
                            [
                                "name": "web", "image": "nginx:1.29",
                                "ports": [["containerPort": 8080, "protocol": "TCP"]],
                                "resources": ["requests": ["cpu": "100m"]],
                            ]
                        ], "restartPolicy": "Always",
                    ]
                ],
                "strategy": ["type": "RollingUpdate", "rollingUpdate": ["maxSurge": "25%"]],
            ],
        ]
        #expect(object.isKnown && object.document == expected, "\(object.document.json)")
    }

    @Test("An unknown kind has its metadata by name and other fields by number")
    func unknownKind() throws {
        let body = Bytes.field(1, Bytes.field(1, "x")) + Bytes.field(2, Bytes.number(4, 7)) + Bytes.field(3, "text")
        let object = try ObjectDecoder.stored(Bytes.object("example.com/v1", "Thing", body))
        #expect(!object.isKnown)
        #expect(
            object.document == [
                "apiVersion": "example.com/v1", "kind": "Thing", "metadata": ["name": "x"], "#2": ["#4": 7],
                "#3": "text",
            ])
    }

    @Test("Damaged and endlessly nested bytes are errors")
    func damage() {
        let whole = Bytes.object("v1", "Pod", Bytes.field(1, Bytes.field(1, "a")) + Bytes.field(2, Bytes.field(3, "b")))
        for length in 0..<whole.count {
            // Each result is right as long as it is a result.
            _ = try? ObjectDecoder.stored(Array(whole.prefix(length)))
        }
        var nested: [UInt8] = []
        for _ in 0..<500 { nested = Bytes.field(2, [0x01] + nested) }
        _ = try? ObjectDecoder.stored(Bytes.object("example.com/v1", "Deep", nested))
        #expect(throws: ProtobufProblem.self) { try ObjectDecoder.stored(Array("k8s\0\u{7}".utf8)) }
    }

    @Test("Every message of the table exists, and the table stays small")
    func table() {
        let special: Set = ["Time", "MicroTime", "Quantity", "IntOrString", "Raw", "List"]
        let missing = ObjectFields.all.references.union(RequestKinds.names).subtracting(special).filter {
            ObjectFields.all.fields(of: $0) == nil
        }
        #expect(missing.isEmpty, "\(missing.sorted())")
        let size = [ObjectFields.kinds, ObjectFields.core, ObjectFields.groups].map(\.utf8.count).reduce(0, +)
        #expect(size < 40 << 10)
        for (version, kind) in [("v1", "Pod"), ("apps/v1", "StatefulSet"), ("coordination.k8s.io/v1", "Lease")] {
            #expect(ObjectFields.all.message(apiVersion: version, kind: kind) == kind)
        }
    }
}
