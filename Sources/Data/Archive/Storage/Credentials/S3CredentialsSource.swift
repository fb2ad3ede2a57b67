import Model

/// Finds the origin of this machine's credentials in the environment and the files of the AWS tools.
///
/// The order is: keys in the environment, web identity in the environment, the profile, container credentials. The
/// instance metadata service is never an origin, and no address is used unless a variable or a profile calls for it.
package struct S3CredentialsSource: Sendable {
    let environment: [String: String]
    /// The only profile to use; nil for the whole order.
    private let profile: String?
    /// The remedy if no origin is configured.
    private let remedy: String

    package init(environment: [String: String], profile: String? = nil, remedy: String) {
        (self.environment, self.profile, self.remedy) = (environment, profile, remedy)
    }

    /// Reads the files, which another program may have changed.
    ///
    /// No server is asked.
    ///
    /// - Throws: `ArchiveError` with the code `misconfigured`.
    func origin() throws(ArchiveError) -> CredentialsOrigin {
        if let profile { return try origin(of: profile, after: []) }
        if let keys = keysOfEnvironment { return keys }
        if let file = given("AWS_WEB_IDENTITY_TOKEN_FILE") {
            var settings: [String: String] = [:]
            (settings["role_arn"], settings["role_session_name"]) = (
                given("AWS_ROLE_ARN"), given("AWS_ROLE_SESSION_NAME")
            )
            return .webIdentity(try role(settings), tokenFile: file)
        }
        if let named = given("AWS_PROFILE") { return try origin(of: named, after: []) }
        if let found = try origin(in: entries(of: "default") ?? [:], ["default"]) ?? container { return found }
        throw problem(
            "the environment names none, and neither does a profile \"default\" in \(files.joined(separator: " or "))")
    }

    /// The keys if the origin is keys without an end; nil if they need renewal.
    package func permanentKeys() throws(ArchiveError) -> S3Credentials? {
        guard case .keys(let keys) = try origin(), keys.sessionToken == nil else { return nil }
        return keys
    }

    /// The value of a variable without the white space around it; nil if it is empty.
    func given(_ name: String) -> String? { (environment[name]?.trimmed).flatMap { $0.isEmpty ? nil : $0 } }

    /// The text of a file without the white space around it; nil if the file cannot be read.
    static func text(of path: String) throws(ArchiveError) -> String? {
        guard let bytes = try? FileReader.bytes(of: path, upTo: 1 << 20) else { return nil }
        guard let text = String(utf8File: bytes) else {
            throw ArchiveError(.misconfigured, path, "it is not UTF-8 text", remedy: "save it as UTF-8")
        }
        return text.trimmed
    }

    private func origin(of name: String, after chain: [String]) throws(ArchiveError) -> CredentialsOrigin {
        guard !chain.contains(name) else {
            throw problem("the profile \"\(name)\" is its own source_profile", "name a profile with credentials")
        }
        guard let entries = try entries(of: name) else {
            throw problem("no profile \"\(name)\" can be read from \(files.joined(separator: " or "))")
        }
        guard let found = try origin(in: entries, chain + [name]) else {
            throw problem(
                "the profile \"\(name)\" has no aws_access_key_id with aws_secret_access_key, no role_arn and no credential_process"
            )
        }
        return found
    }

    /// The origin of the last profile of a chain; nil if its entries name none.
    private func origin(in entries: [String: String], _ chain: [String]) throws(ArchiveError) -> CredentialsOrigin? {
        let keys: CredentialsOrigin? = Self.keys(
            entries["aws_access_key_id"], entries["aws_secret_access_key"], entries["aws_session_token"])
        // The keys of a source profile end a chain of roles.
        if chain.count > 1, let keys { return keys }
        if let file = entries["web_identity_token_file"] { return .webIdentity(try role(entries), tokenFile: file) }
        let own: CredentialsOrigin? = keys ?? entries["credential_process"].map { .process($0) }
        // Tools that log in write the keys of a role into its profile.
        guard entries["role_arn"] != nil, keys == nil || entries["aws_session_token"] == nil else { return own }
        if let source = entries["source_profile"] {
            if source == chain.last, let own { return .assumed(try role(entries), by: own) }
            return .assumed(try role(entries), by: try origin(of: source, after: chain))
        }
        let source: String? = entries["credential_source"]
        if let base = source == "Environment" ? keysOfEnvironment : source == "EcsContainer" ? container : nil {
            return .assumed(try role(entries), by: base)
        }
        if let own { return own }
        throw problem(
            "the profile \"\(chain.last ?? "")\" has a role_arn, but no credentials to assume it",
            "set source_profile, web_identity_token_file, or credential_source with the variables for Environment or "
                + "EcsContainer; the instance metadata service is not supported")
    }

    private func role(_ entries: [String: String]) throws(ArchiveError) -> CredentialsOrigin.Role {
        let region: String = S3Region.named(in: environment) ?? entries["region"] ?? S3StorageSpec().region
        // The order of the AWS tools: the environment before the files, and the service before all services.
        let services: [String: String]? = try entries["services"].flatMap { (name) throws(ArchiveError) in
            try self.entries(of: name, kind: "services")
        }
        let urls: [String?] = [
            given("AWS_ENDPOINT_URL_STS"), given("AWS_ENDPOINT_URL"), services?["sts.endpoint_url"],
            entries["endpoint_url"],
        ]
        let domain: String = region.hasPrefix("cn-") ? "com.cn" : region.hasPrefix("eusc-") ? "eu" : "com"
        var parameters: [String: String] = ["RoleSessionName": entries["role_session_name"] ?? "lodestone"]
        parameters["RoleArn"] = entries["role_arn"]
        parameters["ExternalId"] = entries["external_id"]
        parameters["DurationSeconds"] = entries["duration_seconds"]
        return CredentialsOrigin.Role(
            service: urls.compactMap(\.self).first ?? "https://sts.\(region).amazonaws.\(domain)",
            region: region,
            parameters: parameters)
    }

    private var keysOfEnvironment: CredentialsOrigin? {
        Self.keys(given("AWS_ACCESS_KEY_ID"), given("AWS_SECRET_ACCESS_KEY"), given("AWS_SESSION_TOKEN"))
    }

    private static func keys(_ id: String?, _ secret: String?, _ token: String?) -> CredentialsOrigin? {
        guard let id, let secret else { return nil }
        return .keys(S3Credentials(accessKeyID: id, secretAccessKey: secret, sessionToken: token))
    }

    private var container: CredentialsOrigin? {
        let relative: String? = given("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").map { "http://169.254.170.2\($0)" }
        return (relative ?? given("AWS_CONTAINER_CREDENTIALS_FULL_URI")).map { .container(url: $0) }
    }

    /// The entries of the first file take precedence.
    private var files: [String] {
        let home: String = given("HOME") ?? "/root"
        return [
            given("AWS_SHARED_CREDENTIALS_FILE") ?? "\(home)/.aws/credentials",
            given("AWS_CONFIG_FILE") ?? "\(home)/.aws/config",
        ].map { $0.hasPrefix("~/") ? home + $0.dropFirst() : $0 }
    }

    private func entries(of name: String, kind: String = "profile") throws(ArchiveError) -> [String: String]? {
        let texts: [String?] = try files.map(Self.text)
        let found: [[String: String]] = texts.compactMap { ProfileFile.entries(of: name, kind: kind, in: $0 ?? "") }
        return found.isEmpty ? nil : found.reduce([:]) { $0.merging($1) { first, _ in first } }
    }

    private func problem(_ detail: String, _ special: String? = nil) -> ArchiveError {
        ArchiveError(.misconfigured, "the credentials for S3", detail, remedy: special ?? remedy)
    }
}
