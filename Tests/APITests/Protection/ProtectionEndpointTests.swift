import Model
import Store
import TestSupport
import Testing

@testable import API

@Suite(.timeLimit(.minutes(5)))
struct ProtectionEndpointTests {
    private static let path = "\(Sample.clusters)/prod"

    @Test("Only an administrator places the controller's backup, and never with a key that other users get")
    func selfBackup() async throws {
        let api = try await APIFixture { $0.protection.placeSelfBackup = { _ in throw TestSupportError("was asked") } }
        let backup: Value = ["interval": "1h", "encryption": ["secretRef": ["name": "backup-keys"]]]
        let cluster: Value = ["metadata": ["name": "prod"], "spec": ["version": "3.5.30", "backup": backup]]
        try #require(try await api.call("POST", Sample.clusters, cluster).status == 201)
        let viewer = try await api.makeToken("reader", user: "ann", rules: Role.viewer.spec.rules)
        let admin = try await api.makeToken("second", user: "bea", rules: Role.admin.spec.rules)
        #expect(try await api.call("POST", "\(Self.path)/self-backup", [:], token: admin).text.contains("was asked"))
        #expect(try await api.call("GET", "\(Self.path)/checklist", token: viewer).text.contains("TrialRestore"))

        let rules = Role.operator.spec.rules + [RoleRule([.reveal], on: ["secrets"])]
        let team = try await api.makeToken("team", user: "cem", rules: rules)
        #expect(try await api.call("POST", "\(Self.path)/self-backup", [:], token: team).status == 403)
        #expect(try await api.call("POST", "\(Self.path)/self-backup", [:]).text.contains("access to the key"))
    }

    @Test("A storage is tried only for a user who could name it in a cluster")
    func trial() async throws {
        let api = try await APIFixture { options in
            options.protection.storageProblem = { _, _, _ in nil }
            options.admission.reach = { new, _, _, _, _ in
                let isForeign = new[path: "spec", "backup", "storage", "path"] == "/foreign"
                return (isForeign ? [FieldProblem("path", .forbidden, "is foreign")] : [], [:])
            }
        }
        let route = "\(Self.path)/storage-trial"
        #expect(try await api.call("POST", route, ["storage": ["type": "S3"]]).status == 400)
        for (path, status) in [("/own", 200), ("/foreign", 403)] {
            #expect(try await api.call("POST", route, ["storage": ["path": .string(path)]]).status == status)
        }
        let viewer = try await api.makeToken("reader", user: "ann", rules: Role.viewer.spec.rules)
        #expect(try await api.call("POST", route, ["storage": ["path": "/own"]], token: viewer).status == 403)
    }
}
