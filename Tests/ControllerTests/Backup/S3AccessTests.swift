import Model
import Observers
import Testing

@testable import Controller

/// Which records may use the controller's own S3 credentials and its remotes.
struct S3AccessTests {
    @Test("The controller lends its credentials only for named buckets", arguments: [["other"], []])
    func lending(buckets: [String]) async throws {
        try await ControllerParts.run { parts in
            let cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            var spec = S3StorageSpec()
            (spec.endpoint, spec.bucket) = ("https://127.0.0.1:1", "backups")
            var grants = StorageGrants()
            for bucket in buckets { grants.lend(bucket, engine: parts.services.archives.engine) }
            let access = S3Access(
                spec: spec, secrets: parts.services.access.secrets(of: cluster), grants: grants)
            let problem = await #expect(throws: AccessProblem.self) { _ = try await access.place() }
            #expect(problem?.reason == "CredentialsMissing")
        }
    }

    @Test(
        "A record names only a granted remote and a path inside it",
        arguments: [
            ("far:a", "other", "RemoteNotGranted"), ("near:a", "team", "RemoteNotGranted"),
            ("far:../a", "team", "RemoteInvalid"),
            ("far:/a", "team", "RemoteInvalid"), ("far,type=local:a", "team", "RemoteInvalid"),
            (":local:a", "team", "RemoteInvalid"),
            ("--far:a", "team", "RemoteInvalid"),
        ])
    func remotes(text: String, namespace: String, reason: String) {
        var grants = StorageGrants()
        (grants.rcloneConfiguration, grants.remotes) = ("/dev/null", ["far": ["team"]])
        let problem = #expect(throws: AccessProblem.self) {
            try grants.place(RcloneStorageSpec(text: text), in: namespace)
        }
        #expect(problem?.reason == reason)
    }
}
