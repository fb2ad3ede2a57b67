import Archive
import Crypto
import Model
import Store

@testable import API
@testable import Admission
@testable import Controller

/// The cases of roles, bindings, tokens and Secrets.
enum AccessFields {
    /// One index for all cases, like that of a running server.
    private static let index = AccessIndex()

    static let cases: [FieldCase] = (rights + tokens + secrets).flatMap(\.self)

    /// Stores a record as the API does.
    private static func write<Object: Resource>(_ record: Object, _ parts: ControllerParts) async throws {
        var record = record
        if let old = try await parts.store.find(Object.self, named: record.metadata.name, in: record.metadata.namespace)
        {
            record.metadata = old.metadata
            try await parts.store.update(record)
        } else {
            try await parts.store.create(record)
        }
        await index.take(RecordID(Object.kind, namespace: "", name: record.metadata.name), from: parts.store)
    }

    /// Whether a user may read a cluster and the metrics.
    private static func allowed(to user: String) -> [Bool] {
        [
            AccessAttributes(.get, EtcdCluster.kind, namespace: "default", name: "orders"),
            AccessAttributes("get", path: "/metrics"),
        ]
        .map { index.policy.decide(user: user, groups: [], $0).isAllowed }
    }

    private static var rights: [[FieldCase]] {
        @Sendable func granted(_ role: Role, _ parts: ControllerParts) async throws -> [Bool] {
            try await write(RoleBinding(name: "own", role: "orders", subjects: [AccessSubject(.user, "ann")]), parts)
            try await write(role, parts)
            return allowed(to: "ann")
        }
        return [
            FieldScene<Role>(["rules": [["verbs": ["get"], "resources": ["etcdclusters"]]]])
                .decided(
                    ["rules.verbs": ["delete"], "rules.resources": ["etcdbackups"], "rules.names": nil], by: granted),
            FieldScene<Role>(["rules": [["verbs": ["get"], "paths": ["/metrics"]]]]).decided(
                ["rules.paths": ["/findings"]], by: granted),
            FieldScene<RoleBinding>(["role": "viewer", "subjects": [["kind": "User", "name": "bob"]]]).decided(["": nil]
            ) { binding, parts in
                try await write(binding, parts)
                return allowed(to: "bob")
            },
        ]
    }

    private static var tokens: [[FieldCase]] {
        func digest(_ text: String) -> Value { .string(Hex.encode(SHA256.hash(text))) }
        let token = FieldScene<AccessToken>(["user": "ann", "digest": digest("word")])
        return [
            token.decided(["expires": "2020-01-01T00:00:00Z", "revoked": true]) { token, parts in
                try await write(token, parts)
                let authenticator = Authenticator(
                    admins: BearerTokens([]), index: index, certificates: CertificateUsers(authority: nil),
                    sessions: BrowserSessions(), cookie: SessionCookie(isEncrypted: true), now: { .now })
                return try? authenticator.requester(ofToken: "word").user
            },
            token.refused(["user": nil, "groups": nil, "digest": digest("other")], by: problems),
        ]
    }

    @Sendable private static func problems(_ new: AccessToken, _ old: AccessToken?) -> [FieldProblem] {
        let admin = Requester(user: "admin", groups: [Role.adminGroup], credential: .adminToken)
        let rules = AccessGuard(requester: admin, index: index) { _ in false }
        do throws(APIStatus) {
            for kind in RegisteredKind.all where kind.kind == AccessToken.kind {
                _ = try rules.check(new.document, replacing: old?.document, kind)
            }
            return []
        } catch {
            return error.details?.causes ?? []
        }
    }

    private static var secrets: [[FieldCase]] {
        let secret = FieldScene<Secret>(["data": ["accessKeyID": "YQ==", "secretAccessKey": "YQ=="]])
        return [
            secret.decided([
                "data": ["accessKeyID": "Yg==", "secretAccessKey": "Yg=="], "stringData": ["accessKeyID": "b"],
            ]) { secret, parts in
                try await write(secret, parts)
                var bucket = S3StorageSpec()
                (bucket.endpoint, bucket.bucket) = ("https://127.0.0.1:1", "backups")
                bucket.credentialsSecretRef = LocalReference(name: "orders")
                let secrets = parts.services.access.secrets(of: GatewayRecords.cluster("orders"))
                return try await S3Access(spec: bucket, secrets: secrets, grants: StorageGrants()).place()
                    .storedCredentials?()
            },
            secret.refused(["type": nil], by: RecordRules.problems(ofSecret:replacing:)),
            secret.decided(["immutable": true]) { secret, _ in
                var emptied = secret
                emptied.data = [:]
                return RecordRules.problems(ofSecret: emptied, replacing: secret).count
            },
        ]
    }
}
