import Model
import Testing

/// Bodies as `kubectl --raw -f` and curl send the files of Windows.
struct RequestBodyTests {
    /// A text as Windows programs save it.
    enum Form: CaseIterable {
        case markedUTF8, littleUTF16, bigUTF16

        func bytes(_ text: String) -> [UInt8] {
            switch self {
            case .markedUTF8: [0xEF, 0xBB, 0xBF] + Array(text.utf8)
            case .littleUTF16: [0xFF, 0xFE] + text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
            case .bigUTF16: [0xFE, 0xFF] + text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
            }
        }
    }

    @Test("JSON with a byte-order mark is read, and JSON in UTF-16 is refused")
    func json() async throws {
        let api = try await APIFixture()
        let text = Sample.cluster("json", ["metadata": ["annotations": ["note": "größer 中"]]]).json
        let wide = try await api.call("POST", Sample.clusters, bytes: Form.littleUTF16.bytes(text))
        #expect(wide.status == 400 && wide.message.hasSuffix("it is not UTF-8 text"), "\(wide.message)")
        let made = try await api.call("POST", Sample.clusters, bytes: Form.markedUTF8.bytes(text))
        #expect(made.status == 201, "\(made.message)")
        #expect(made.json[path: "metadata", "annotations", "note"] == "größer 中")
    }

    @Test("YAML is read with a byte-order mark and in UTF-16", arguments: Form.allCases)
    func forms(form: Form) async throws {
        let api = try await APIFixture()
        let yaml =
            "apiVersion: lodestone.dev/v1alpha1\r\nkind: EtcdCluster\r\nmetadata:\r\n  name: yaml\r\n"
            + "spec:\r\n  version: \"3.4.23\"\r\n"
        let second = try await api.call("POST", Sample.clusters, bytes: form.bytes(yaml), type: "application/yaml")
        #expect(second.status == 201 && second.json[path: "spec", "version"] == "3.4.23", "\(second.message)")
        let path = "\(Sample.clusters)/yaml"
        let applied = try await api.call(
            "PATCH", "\(path)?fieldManager=me&force=true", bytes: form.bytes("spec:\n  paused: true\n"),
            type: "application/apply-patch+yaml")
        #expect(applied.status == 200 && applied.json[path: "spec", "paused"] == true, "\(applied.message)")
    }
}
