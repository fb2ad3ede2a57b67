/// A bucket of an S3-compatible object storage, and how to access it.
public struct S3StorageSpec: Structure {
    public var endpoint = ""
    /// The bucket, which must exist.
    public var bucket = ""
    /// The prefix of all object keys; empty for the root of the bucket.
    public var prefix = ""
    public var region = "us-east-1"
    /// Whether the bucket name is in the path of URLs where the endpoint allows that; requests follow `usesPathStyle`.
    public var pathStyle = true
    /// A Secret with `accessKeyID` and `secretAccessKey`, and `sessionToken` for temporary credentials.
    ///
    /// Without one, the controller uses its own credentials, from its environment or its credentials file.
    public var credentialsSecretRef: LocalReference?
    /// The URL of the HTTP proxy; that of the controller's environment if not given.
    public var proxy: String?
    public var caSecretRef: LocalReference?
    public var allowInsecure = false
    @Declinable public var lock: S3Lock?
    public var appendOnly: Bool?

    public init() {}

    public static let fields: [Field<S3StorageSpec>] = [
        Field(
            "endpoint", \.endpoint, "The URL of the server, such as \"https://s3.eu-central-1.amazonaws.com\".",
            required: true, .nonEmpty),
        Field("bucket", \.bucket, "The bucket, which must exist.", required: true, .nonEmpty),
        Field(
            "prefix", \.prefix,
            "The prefix of all object keys, such as \"fleet/a\"; the root of the bucket if not given."),
        Field("region", \.region, "The region, which is part of the signature of requests.", .nonEmpty),
        Field(
            "pathStyle", \.pathStyle,
            "Whether the bucket name is in the path of URLs; otherwise it is part of the host name, as it always is "
                + "at the endpoints of Alibaba OSS and Tencent COS."
        ),
        Field(
            "credentialsSecretRef", \.credentialsSecretRef,
            "A Secret with accessKeyID, secretAccessKey and, for temporary credentials, sessionToken; it is read "
                + "at each use. Without it, the controller uses its own credentials, but only for the buckets of its "
                + "option --s3-bucket: keys, web identity, an assumed role, container credentials or credential_process, "
                + "as its environment and the files in ~/.aws name them. It never asks the instance metadata service."),
        Field(
            "proxy", \.proxy,
            "The URL of the HTTP proxy, such as \"http://proxy:3128\". If not given, https_proxy, http_proxy and "
                + "no_proxy of the controller's environment apply. Connections to members never use a proxy."),
        Field(
            "caSecretRef", \.caSecretRef,
            "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."),
        Field(
            "allowInsecure", \.allowInsecure,
            "Whether an http endpoint on another machine is allowed; backups are then sent unencrypted over the "
                + "network."
        ),
        Field(
            "lock", \._lock,
            "The object lock for new backups and segments of the change log; the bucket must have object lock "
                + "enabled. If not given, the default retention of the bucket applies.", .protects()),
        Field(
            "appendOnly", \.appendOnly,
            "Whether the controller never deletes objects, as for credentials that cannot delete. Retention then "
                + "removes only the records, and a lifecycle rule of the bucket must remove the objects.",
            .protects(lowering: false)),
    ]

    /// The style of requests; each record has the default `pathStyle: true` written out, so that is no choice of a user.
    package var usesPathStyle: Bool { pathStyle && !Self.needsHostStyle(endpoint) }

    /// Whether an endpoint is one of Alibaba OSS or Tencent COS, which refuse the bucket in the path.
    ///
    /// A host name that already begins with a bucket is none.
    package static func needsHostStyle(_ endpoint: String) -> Bool {
        let labels: [Substring] = Server(endpoint)?.host.lowercased().split(separator: ".") ?? []
        let service: [Substring] = labels.dropLast(2)
        switch labels.suffix(2).joined(separator: ".") {
        case "aliyuncs.com":
            // oss-REGION, s3.oss-REGION, and REGION.oss for IPv6.
            let own: ArraySlice<Substring> = service.drop { $0 == "s3" }
            return own.count == 1 && own.first?.hasPrefix("oss-") == true || own.count == 2 && own.last == "oss"
        case "myqcloud.com", "tencentcos.cn":
            // cos.REGION and cos-internal.REGION.
            return service.count == 2 && ["cos", "cos-internal"].contains(service[0])
        default: return false
        }
    }

    package var isOnLoopback: Bool { Server(endpoint)?.isLoopback ?? false }

    /// Whether backups would cross the network in plain text without `allowInsecure`.
    package var needsAllowInsecure: Bool {
        Server(endpoint).map { !$0.isEncrypted && !$0.isLoopback && !allowInsecure } ?? false
    }

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func problem(_ field: String, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path.appending(field), reason, message))
        }
        if let server = Server(endpoint) {
            if needsAllowInsecure {
                problem(
                    "endpoint", .forbidden,
                    "is not encrypted, so others can read backups on the network; use https, or set allowInsecure: true"
                )
            }
            if !server.isEncrypted, caSecretRef != nil {
                problem("caSecretRef", .forbidden, "does not apply to an http endpoint; use https or remove it")
            }
            if !pathStyle, server.isAddress {
                problem("pathStyle", .invalid, "must be true if the endpoint is an IP address")
            }
        } else if endpoint.contains("@") {
            // The message does not repeat the text, because it may contain a password.
            problem(
                "endpoint", .forbidden,
                "must not contain a user name or password; put them into a Secret and set credentialsSecretRef")
        } else if !endpoint.isEmpty {
            problem(
                "endpoint", .invalid,
                "\"\(endpoint)\" is not a server URL; write it like \"https://s3.example.com\", without a path")
        }
        if !bucket.isEmpty, !Self.isBucket(bucket) {
            problem(
                "bucket", .invalid,
                "\"\(bucket)\" is not a bucket name; use 3 to 63 lower-case letters, digits, \"-\" and \".\"")
        }
        if let proxy, Server(proxy) == nil {
            // The message does not repeat the text, because it may contain a password.
            problem(
                "proxy", .invalid,
                "must be a URL like \"http://proxy:3128\", without a user name; for a proxy with a password, set "
                    + "https_proxy in the controller's environment")
        }
        if let reason = Self.problem(ofPrefix: prefix) { problem("prefix", .invalid, reason) }
        if !region.utf8.allSatisfy({ Self.isNameByte($0) || $0 == UInt8(ascii: "_") }) {
            problem("region", .invalid, "\"\(region)\" is not a region name; write it like \"eu-central-1\"")
        }
        return problems
    }

    /// Whether a name follows Amazon's rules for general purpose buckets; other servers allow the same or more.
    private static func isBucket(_ name: String) -> Bool {
        let bytes = name.utf8
        guard (3...63).contains(bytes.count), let first = bytes.first, let last = bytes.last else { return false }
        let ends = [first, last].allSatisfy { $0 != UInt8(ascii: "-") && $0 != UInt8(ascii: ".") }
        return ends && !name.contains("..")
            && bytes.allSatisfy { isNameByte($0) && !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
    }

    private static func problem(ofPrefix prefix: String) -> String? {
        guard !prefix.isEmpty else { return nil }
        // A whole key has at most 1024 bytes.
        if prefix.utf8.count > 400 { return "has \(prefix.utf8.count) bytes; at most 400 are allowed" }
        if prefix.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7f }) {
            return "contains a control character; remove it"
        }
        let names = prefix.split(separator: "/", omittingEmptySubsequences: false)
        return names.contains { ["", ".", ".."].contains($0) }
            ? "\"\(prefix)\" has an empty name, \".\" or \"..\" between its slashes; write it like \"fleet/a\"" : nil
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."):
            true
        default: false
        }
    }

    /// The parts of an endpoint's URL that the rules check.
    private struct Server {
        let isEncrypted: Bool
        let host: String

        /// Parses a URL; nil if it is not a scheme, a host and optionally a port.
        init?(_ url: String) {
            guard let server = ServerURL(url), server.isHTTP,
                server.host.utf8.allSatisfy({ isNameByte($0) || "_:".utf8.contains($0) })
            else { return nil }
            isEncrypted = server.scheme == "https"
            host = server.host
        }

        var isLoopback: Bool { host == "localhost" || host == "::1" || (isAddress && host.hasPrefix("127.")) }

        var isAddress: Bool {
            host.contains(":")
                || host.split(separator: ".").count == 4 && host.split(separator: ".").allSatisfy { UInt8($0) != nil }
        }
    }
}
