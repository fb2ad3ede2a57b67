package import Model

/// Decides what becomes of a Secret that `lodestone import` has made from Secrets of Kubernetes.
///
/// Only the pool whose Kubernetes has shown the uid of an original is followed, because another cluster can have a Secret
/// with the same name. Unless all values can be read, the Secret stays as it is.
package struct FollowStep: Sendable {
    /// What one pool's Kubernetes answers for the originals.
    package enum Reading: Sendable {
        /// Those that exist, by name.
        case found([String: Value])
        case failed(String)
    }

    /// The Secret with the present values; nil if it has them, or if they are unknown.
    package private(set) var renewed: Secret?
    package private(set) var finding: Finding?

    /// Decides from the readings by pool; `certificates` returns the certificates of a PEM text without its keys.
    package init(
        _ secret: Secret, _ origin: SecretOrigin, _ readings: [String: Reading], certificates: (String) -> String
    ) {
        let shown: String? = readings.keys.sorted().first { pool in
            guard case .found(let secrets) = readings[pool] else { return false }
            return secrets.values.contains { $0[path: "metadata", "uid"]?.string == origin.uid }
        }
        guard let pool = origin.pool.isEmpty ? shown : origin.pool else {
            for case .failed(let cause) in readings.sorted(by: { $0.key < $1.key }).map(\.value) {
                finding = Self.finding(.info, secret, origin, cause)
            }
            return
        }
        guard case .found(let originals) = readings[pool] else {
            let cause: String =
                if case .failed(let text) = readings[pool] { text } else { "pool \"\(pool)\" does not exist" }
            finding = Self.finding(.warning, secret, origin, cause)
            return
        }
        var (next, pinned): (Secret, SecretOrigin) = (secret, origin)
        for (own, name, key) in origin.places {
            let bytes: [UInt8] = originals[name]?[path: "data", key]?.string.flatMap(Base64.decode) ?? []
            // A file of an authority can contain its key.
            let value: [UInt8] =
                own.hasSuffix(".crt") ? Array(certificates(String(decoding: bytes, as: UTF8.self)).utf8) : bytes
            guard !value.isEmpty else {
                finding = Self.finding(
                    .warning, secret, origin, "Secret \"\(name)\" is missing, or has no value in \(key)")
                return
            }
            next.data[own] = Base64.encode(value)
        }
        pinned.pool = pool
        if pinned != origin { next.metadata.annotations[SecretOrigin.key] = pinned.encoded.json }
        renewed = next == secret ? nil : next
    }

    private static func finding(_ severity: Severity, _ secret: Secret, _ origin: SecretOrigin, _ cause: String)
        -> Finding
    {
        let names: String = Set(origin.places.map { "\(origin.namespace)/\($0.secret)" }).sorted().joined(
            separator: ", ")
        let end: ShellCommand = secret.metadata.command(
            "annotate secret/\(secret.metadata.name) \(SecretOrigin.key + "-")")
        return Finding(
            .notFollowed, severity,
            "Secret \(secret.displayName) gets no renewals from Kubernetes: \(cause.withoutFullStop)",
            remedy:
                "Let the controller get \(names); the chart has the value followedSecrets. To stop following, run \(end)."
        )
    }
}
