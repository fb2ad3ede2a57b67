import Archive
import Model
import Observers
import Store
import Transport

/// Builds the access to an object storage from a record and its Secrets.
struct S3Access {
    let spec: S3StorageSpec
    let secrets: RecordSecrets
    let grants: StorageGrants

    /// The storage location with its credentials.
    ///
    /// - Throws: `AccessProblem` if a Secret is missing or incomplete, `ArchiveError` if the endpoint is invalid.
    func place() async throws -> S3Place {
        let keys: S3Credentials? = try await credentials()
        var place: S3Place = try S3Place(
            url: spec.endpoint, certificateAuthority: try await authority(), bucket: spec.bucket, prefix: spec.prefix,
            region: spec.region, usesPathStyle: spec.usesPathStyle, credentials: keys ?? RenewedCredentials.placeholder,
            proxy: spec.proxy.map { .at($0) } ?? .ofEnvironment)
        if keys == nil { place.renewal = grants.credentials[spec.bucket] }
        // The next job reports a Secret that has become unusable.
        if spec.credentialsSecretRef != nil { place.storedCredentials = { try? await credentials() } }
        (place.lock, place.isAppendOnly) = (spec.lock, spec.appendOnly ?? false)
        place.encryption = grants.encryptions[spec.bucket]
        return place
    }

    /// The keys; nil for the controller's temporary credentials, for which a pass must not wait.
    private func credentials() async throws -> S3Credentials? {
        guard let reference = spec.credentialsSecretRef?.name else {
            // Otherwise everybody who may create clusters could read all buckets of the controller.
            guard let own = grants.credentials[spec.bucket] else {
                throw AccessProblem(
                    reason: "CredentialsMissing",
                    description:
                        "storage.s3.credentialsSecretRef is missing; set it, or start the controller with "
                        + "`--s3-bucket \(spec.bucket)` to use its own credentials for this bucket")
            }
            return try own.permanentKeys()
        }
        let keys = try await find(reference, field: "credentialsSecretRef")
        if let problem = keys.encodingProblem(of: ["accessKeyID", "secretAccessKey", "sessionToken", "credentials"]) {
            throw incomplete(reference, field: "credentialsSecretRef", problem)
        }
        // Kstone keeps the credentials file of the AWS tools in the Secret.
        let profile = keys.text("credentials").flatMap { ProfileFile.entries(of: "default", in: $0) }
        // Secrets created from files end with a line feed, which belongs to no key.
        let (id, key, token) = (
            keys.text("accessKeyID").map(Self.trimmed) ?? profile?["aws_access_key_id"] ?? "",
            keys.text("secretAccessKey").map(Self.trimmed) ?? profile?["aws_secret_access_key"] ?? "",
            keys.text("sessionToken").map(Self.trimmed) ?? profile?["aws_session_token"] ?? ""
        )
        guard !id.isEmpty, !key.isEmpty else {
            throw incomplete(reference, field: "credentialsSecretRef", "needs accessKeyID and secretAccessKey")
        }
        return S3Credentials(accessKeyID: id, secretAccessKey: key, sessionToken: token.isEmpty ? nil : token)
    }

    private func authority() async throws -> String? {
        guard let name = spec.caSecretRef?.name else { return nil }
        let secret: Secret = try await find(name, field: "caSecretRef")
        guard let text = secret.text("ca.crt"), !text.isEmpty else {
            throw incomplete(name, field: "caSecretRef", secret.encodingProblem(of: ["ca.crt"]) ?? "needs ca.crt")
        }
        return text
    }

    private func find(_ name: String, field: String) async throws -> Secret {
        if let secret = try await secrets.find(name) { return secret }
        throw AccessProblem(
            reason: "SecretMissing",
            description:
                "storage.s3.\(field): Secret \"\(name)\" does not exist in namespace \"\(secrets.record.namespace)\"; "
                + "create it")
    }

    private func incomplete(_ name: String, field: String, _ what: String) -> AccessProblem {
        AccessProblem(reason: "SecretIncomplete", description: "storage.s3.\(field): Secret \"\(name)\" \(what)")
    }

    private static func trimmed(_ text: String) -> String {
        String(text.filter { !$0.isWhitespace })
    }
}
