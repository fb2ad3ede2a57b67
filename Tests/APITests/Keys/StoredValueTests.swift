import Model
import TestSupport
import Testing

@testable import API

/// What a value is, and what of it may be seen.
struct StoredValueTests {
    struct Case: CustomTestStringConvertible {
        let key: String
        let value: [UInt8]
        let type: String
        let isSecret: Bool

        init(_ key: String, _ value: String, _ type: String, isSecret: Bool = false) {
            self.init(key, Array(value.utf8), type, isSecret: isSecret)
        }

        init(_ key: String, _ value: [UInt8], _ type: String, isSecret: Bool = false) {
            (self.key, self.value, self.type, self.isSecret) = (key, value, type, isSecret)
        }

        var testDescription: String { "\(key) \(type)" }
    }

    @Test(
        "The type of a value is named, and everything that may be a Secret is one",
        arguments: [
            Case("/app/a", "hello\n", "text"), Case("/app/a", "", "text"), Case("/app/a", [0xFF, 0x00], "bytes"),
            Case("/app/a", "{\"a\": 1}", "JSON"), Case("/app/a", "{oops", "text"),
            Case(
                "/registry/example.com/widgets/x", #"{"apiVersion":"example.com/v1","kind":"Widget"}"#,
                "Widget (example.com/v1), JSON"),
            Case("/registry/pods/default/a", KubernetesBytes.object("v1", "Pod", []), "Pod (v1), Kubernetes protobuf"),
            Case(
                "/registry/configmaps/default/a", "k8s:enc:aescbc:v1:key1:\u{1}\u{2}",
                "encrypted by Kubernetes (provider aescbc v1, key key1)"),
            Case(
                "/registry/secrets/default/a", "k8s:enc:kms:v2:vault:\u{1}\u{2}",
                "encrypted by Kubernetes (provider kms v2, plugin vault)", isSecret: true),
            Case("/registry/secrets/default/a", "anything", "text", isSecret: true),
            // A server with another prefix, and objects in other places.
            Case(
                "/other/x", KubernetesBytes.secret(password: "hunter2"), "Secret (v1), Kubernetes protobuf",
                isSecret: true),
            Case("/other/x", #"{"kind":"Secret","data":{}}"#, "Secret (no version), JSON", isSecret: true),
            Case("/other/x", #"{"kind":"Secret","data":{"#, "text", isSecret: true),
        ])
    func types(_ one: Case) {
        let value = StoredValue(one.value, of: Array(one.key.utf8))
        #expect(value.type == one.type)
        #expect(value.isSecret == one.isSecret)
    }

    @Test("A damaged Secret is masked, wherever it ends")
    func damage() throws {
        let whole = KubernetesBytes.secret(password: "hunter2")
        for length in 24..<whole.count {
            let value = StoredValue(Array(whole.prefix(length)), of: Array("/other/x".utf8))
            #expect(value.isSecret, "\(length) bytes")
            #expect(try value.content(as: .raw, isRevealed: false) == nil)
        }
    }

    @Test("A masked Secret keeps its names and no value; a revealed one is complete")
    func masking() throws {
        let value = StoredValue(KubernetesBytes.secret(password: "hunter2"), of: Array("/registry/secrets/a/db".utf8))
        for format in [KeyFormat.yaml, .json] {
            let masked = String(decoding: try #require(try value.content(as: format, isRevealed: false)), as: UTF8.self)
            #expect(masked.contains("password") && masked.contains("(masked)") && masked.contains("Opaque"))
            #expect(!masked.contains("hunter2") && !masked.contains(Base64.encode(Array("hunter2".utf8))))
        }
        #expect(try value.content(as: .raw, isRevealed: false) == nil)
        let shown = String(decoding: try #require(try value.content(as: .yaml, isRevealed: true)), as: UTF8.self)
        #expect(shown.contains(Base64.encode(Array("hunter2".utf8))))
    }
}
