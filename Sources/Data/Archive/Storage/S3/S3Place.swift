public import Model
public import Transport

/// The location of objects in an object storage, with the credentials to access it.
public struct S3Place: Sendable {
    public let endpoint: Endpoint
    public let bucket: String
    /// The first part of all keys, without slashes at its start and end; empty if there is none.
    public let prefix: String
    /// The region in the signature of requests.
    public let region: String
    /// Whether the bucket is part of the path instead of the host name.
    public let usesPathStyle: Bool
    /// The credentials, unless `renewal` provides them.
    package let credentials: S3Credentials
    /// Provides the current credentials for each request.
    package var renewal: RenewedCredentials?
    /// Reads the keys from their Secret for each request, so that a long transfer follows it; nil keeps `credentials`.
    package var storedCredentials: (@Sendable () async -> S3Credentials?)?
    /// The lock for new objects; nil for the default of the bucket.
    public var lock: S3Lock?
    /// Whether nothing is deleted.
    public var isAppendOnly: Bool = false
    /// The encryption that the server applies to new objects; nil for the default of the bucket.
    package var encryption: S3Encryption?
    /// The time at which a bucket with versions is read; nil for the present.
    package var versionTime: Timestamp?
    /// Spares listings of a long locked log; nil lists all of it as it is now.
    package var recall: LogRecall?
    /// The setting that a remedy names for `usesPathStyle`.
    package var styleSetting: StyleSetting = .field

    /// Creates a location.
    ///
    /// - Parameters:
    ///   - url: the URL of the server, such as `https://s3.eu-central-1.amazonaws.com`.
    ///   - certificateAuthority: the trusted certificates, as PEM text, instead of those of the system; only with
    ///     https.
    ///   - bucket: the bucket, which must exist.
    ///   - prefix: the first part of all keys.
    ///   - region: the region in the signature of requests.
    ///   - usesPathStyle: whether the bucket is part of the path (`https://host/bucket/key`) instead of the host name.
    ///   - credentials: the credentials of the user.
    ///   - proxy: whether connections go through an HTTP proxy.
    /// - Throws: `ArchiveError` with the code `misconfigured` if the URL is not valid.
    public init(
        url: String, certificateAuthority: String? = nil, bucket: String, prefix: String = "",
        region: String = "us-east-1", usesPathStyle: Bool = true, credentials: S3Credentials,
        proxy: Endpoint.Proxy = .never
    ) throws(ArchiveError) {
        do throws(EndpointError) {
            let tls = certificateAuthority.map { TLSOptions(certificateAuthority: $0) }
            var named = try Endpoint(url: url, tls: tls)
            if !usesPathStyle {
                named = try Endpoint(
                    url: "\(named.scheme.rawValue)://\(bucket).\(Self.authority(of: named))", tls: tls)
            }
            // As in other programs, the environment's proxy does not apply to this machine.
            let isHere = ["localhost", "127.0.0.1", "::1"].contains(named.host)
            named.proxy = proxy == .ofEnvironment && isHere ? .never : proxy
            endpoint = named
        } catch {
            throw ArchiveError(
                .misconfigured, "bucket \(bucket)", error.description, remedy: "correct the endpoint of the storage")
        }
        self.bucket = bucket
        self.prefix = prefix.split(separator: "/").joined(separator: "/")
        self.region = region
        self.usesPathStyle = usesPathStyle
        self.credentials = credentials
    }

    /// The header fields with which an object is created at a moment.
    func creationFields(at now: Timestamp) -> [(name: String, value: String)] {
        var fields: [(name: String, value: String)] = encryption?.fields ?? []
        if let lock {
            fields.append(("x-amz-object-lock-mode", lock.mode.rawValue.uppercased()))
            fields.append(("x-amz-object-lock-retain-until-date", (now + lock.duration).wholeSeconds.description))
        }
        return fields
    }

    /// The location as messages name it: `s3://bucket/prefix at https://host:443`.
    var location: String { "\(address(of: "")) at \(endpoint.url)" }

    /// The address of an object: `s3://bucket/prefix/key`.
    func address(of key: String) -> String {
        "s3://" + [bucket, prefix, key].filter { !$0.isEmpty }.joined(separator: "/")
    }

    /// The name of an object within the bucket.
    func name(of key: ObjectKey) -> String {
        [prefix, key.description].filter { !$0.isEmpty }.joined(separator: "/")
    }

    /// The first part of the names of all objects below a prefix; empty for the whole bucket.
    func beginning(below prefix: ObjectKey) -> String {
        let name = name(of: prefix)
        return name.isEmpty ? "" : name + "/"
    }

    /// The path of an object, or of the bucket itself, in a request.
    func path(of name: String?) -> String {
        let start = usesPathStyle ? "/\(PercentEncoding.encode(bucket))" : ""
        // With the bucket in the host name, the bucket is the root path.
        guard let name else { return start.isEmpty ? "/" : start }
        return "\(start)/\(PercentEncoding.encode(path: Array(name.utf8)))"
    }

    /// The `Host` header.
    ///
    /// It contains a port only if it differs from the default of the scheme, as servers sign it.
    var host: String { Self.authority(of: endpoint) }

    static func authority(of endpoint: Endpoint) -> String {
        let name = endpoint.host.contains(":") ? "[\(endpoint.host)]" : endpoint.host
        return endpoint.port == (endpoint.scheme == .https ? 443 : 80) ? name : "\(name):\(endpoint.port)"
    }
}
