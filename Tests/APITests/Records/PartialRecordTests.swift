import API
import Model
import TestSupport
import Testing

/// Clients that request only the metadata of records.
@Suite(.timeLimit(.minutes(5)))
struct PartialRecordTests {
    private static func accept(_ form: String) -> [String: String] {
        [
            "Accept": "application/vnd.kubernetes.protobuf;as=\(form);g=meta.k8s.io;v=v1,"
                + "application/json;as=\(form);v=v1;g=meta.k8s.io"
        ]
    }

    @Test("Reads, lists and writes have only metadata, and other forms are not acceptable")
    func forms() async throws {
        let api = try await APIFixture()
        let (one, many) = (Self.accept("PartialObjectMetadata"), Self.accept("PartialObjectMetadataList"))
        let made = try await api.call(
            "POST", Sample.clusters, Sample.cluster("demo", ["metadata": ["labels": ["a": "b"]]]), headers: one)
        let read = try await api.call("GET", "\(Sample.clusters)/demo", headers: one)
        let list = try await api.call("GET", Sample.clusters, headers: many)
        #expect(made.status == 201)
        #expect(list.json["kind"] == "PartialObjectMetadataList" && list.json["apiVersion"] == "meta.k8s.io/v1")
        for record in [made.json, read.json, list.json["items"]?.array?.first ?? .null] {
            #expect(record["kind"] == "PartialObjectMetadata" && record["apiVersion"] == "meta.k8s.io/v1")
            #expect(record[path: "metadata", "labels"] == ["a": "b"])
            #expect(record.members?.count == 3, "\(record.json)")
        }
        for (method, path) in [("GET", Sample.clusters), ("DELETE", "\(Sample.clusters)/demo")] {
            let refused = try await api.call(method, path, headers: Self.accept("Graph"))
            #expect(refused.status == 406 && refused.reason == "NotAcceptable")
        }
        #expect(try await api.call("GET", "\(Sample.clusters)/demo").json["kind"] == "EtcdCluster")
    }

    @Test("A watch sends only metadata")
    func watch() async throws {
        let api = try await APIFixture()
        _ = try await api.call("POST", Sample.clusters, Sample.cluster("demo"))
        try await api.serving { server in
            let output = try await ChildProcess.run(
                "/usr/bin/curl",
                [
                    "-sSN", "--noproxy", "*", "-H", "Authorization: Bearer \(APIFixture.token)", "-H",
                    "Accept: \(Self.accept("PartialObjectMetadata")["Accept"] ?? "")",
                    "\(server.url)\(Sample.clusters)?watch=true&timeoutSeconds=1",
                ], timeout: .seconds(30))
            let event = try Value(json: String(output.output.prefix { $0 != "\n" }))
            #expect(event["object"]?["kind"] == "PartialObjectMetadata" && event["object"]?["spec"] == nil)
        }
    }
}
