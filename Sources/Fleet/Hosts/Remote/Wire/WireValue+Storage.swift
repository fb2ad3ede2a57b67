import Archive
import Etcd
import Model
import Transport

extension TLSOptions: WireRecord {
    static let blank = TLSOptions()
    static let fields: [WireField<Self>] = [
        .init("certificateAuthority", \.certificateAuthority), .init("clientCertificate", \.clientCertificate),
        .init("clientKey", \.clientKey), .init("serverName", \.serverName),
        .init("skipsVerification", \.skipsVerification),
    ]
}

extension Endpoint.Proxy: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Endpoint.Proxy {
        var parts = try WireParts(value)
        return switch parts.name {
        case "never": .never
        case "environment": .ofEnvironment
        case "at": .at(try parts.next())
        default: throw WireError("the proxy \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .never: WireParts.write("never")
        case .ofEnvironment: WireParts.write("environment")
        case .at(let url): WireParts.write("at", url)
        }
    }
}

extension Endpoint: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Endpoint {
        var parts = try WireParts(value)
        let (url, tls, proxy): (String, TLSOptions?, Proxy) = (try parts.next(), try parts.next(), try parts.next())
        do throws(EndpointError) {
            var endpoint = try Endpoint(url: url, tls: tls)
            endpoint.proxy = proxy
            return endpoint
        } catch {
            throw WireError("\(error)")
        }
    }

    var written: Value { WireParts.write("endpoint", url, tls, proxy) }
}

extension EtcdCredentials: WireRecord {
    static let blank = EtcdCredentials(user: "", password: "")
    static let fields: [WireField<Self>] = [.init("user", \.user), .init("password", \.password)]
}

extension S3Place: WireValue {
    static func read(_ value: Value?) throws(WireError) -> S3Place {
        guard let fields = value?.members else { throw WireError(expected: "an object", found: value) }
        let credentials = S3Credentials(
            accessKeyID: try .read(fields["accessKeyID"]), secretAccessKey: try .read(fields["secretAccessKey"]),
            sessionToken: try .read(fields["sessionToken"]))
        do {
            return try S3Place(
                url: .read(fields["url"]), certificateAuthority: .read(fields["certificateAuthority"]),
                bucket: .read(fields["bucket"]), prefix: .read(fields["prefix"]), region: .read(fields["region"]),
                usesPathStyle: .read(fields["usesPathStyle"]), credentials: credentials,
                proxy: .read(fields["proxy"]))
        } catch {
            throw WireError("\(error)")
        }
    }

    /// The URL without the bucket, which the reader puts in front of the host again if the path does not contain it.
    private var serverURL: String {
        usesPathStyle
            ? endpoint.url : endpoint.url.replacing("://\(bucket).", with: "://", maxReplacements: 1)
    }

    var written: Value {
        var fields: Value = [
            "url": serverURL.written, "certificateAuthority": endpoint.tls?.certificateAuthority.written ?? .null,
            "bucket": bucket.written, "prefix": prefix.written, "region": region.written,
            "usesPathStyle": usesPathStyle.written, "proxy": endpoint.proxy.written,
            "accessKeyID": credentials.accessKeyID.written, "secretAccessKey": credentials.secretAccessKey.written,
        ]
        fields["sessionToken"] = credentials.sessionToken.written
        return fields
    }
}

extension StoragePlace: WireValue {
    static func read(_ value: Value?) throws(WireError) -> StoragePlace {
        var parts = try WireParts(value)
        return switch parts.name {
        case "directory": .directory(try parts.next())
        case "s3": .s3(try parts.next())
        default: throw WireError("the storage \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .directory(let path): WireParts.write("directory", path)
        case .s3(let place): WireParts.write("s3", place)
        // The controller sends the objects of a remote, and never its settings.
        case .rclone: WireParts.write("rclone")
        }
    }
}

extension BackupKeyring: WireValue {
    static func read(_ value: Value?) throws(WireError) -> BackupKeyring {
        var parts = try WireParts(value)
        let (source, entries): (String, [String: WireBytes]) = (try parts.next(), try parts.next())
        do throws(ArchiveError) {
            return try BackupKeyring(entries: entries.mapValues(\.bytes), source: source)
        } catch {
            throw WireError("\(error)")
        }
    }

    var written: Value { WireParts.write("keys", source, entries.mapValues { WireBytes(bytes: $0) }) }
}
