import Model
import Observers
import Testing

@testable import Controller

/// Which records may use the controller's own S3 credentials.
struct S3AccessTests {
    @Test("The controller lends its credentials only for named buckets", arguments: [["other"], []])
    func lending(buckets: [String]) async throws {
        try await ControllerParts.run { parts in
            let cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            var spec = S3StorageSpec()
            (spec.endpoint, spec.bucket) = ("https://127.0.0.1:1", "backups")
            let access = S3Access(
                spec: spec, secrets: parts.services.access.secrets(of: cluster), lentBuckets: buckets)
            let problem = await #expect(throws: AccessProblem.self) { _ = try await access.place() }
            #expect(problem?.reason == "CredentialsMissing")
        }
    }
}
