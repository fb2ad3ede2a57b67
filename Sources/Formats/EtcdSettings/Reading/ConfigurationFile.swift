package import Manifests
import Model

/// Reads the file of etcd's `--config-file`.
package enum ConfigurationFile {
    private static let security: [String] = [
        "cert-file", "key-file", "client-cert-file", "client-key-file", "client-cert-auth", "trusted-ca-file",
        "auto-tls",
    ]

    /// The keys of the flags that etcd reads only inside an object.
    private static let nested: [String: [String]] = Dictionary(
        security.flatMap {
            [($0, ["client-transport-security", $0]), ("peer-\($0)", ["peer-transport-security", $0])]
        }
            + [
                ("client-cert-allowed-hostname", ["client-transport-security", "allowed-hostname"]),
                ("peer-cert-allowed-cn", ["peer-transport-security", "allowed-cn"]),
                ("peer-cert-allowed-hostname", ["peer-transport-security", "allowed-hostname"]),
                ("peer-skip-client-san-verification", ["peer-transport-security", "skip-client-san-verification"]),
                ("socket-reuse-address", ["socket-options", "reuse-address"]),
                ("socket-reuse-port", ["socket-options", "reuse-port"]),
                ("discovery-endpoints", ["discovery-config", "client", "endpoints"]),
                ("discovery-token", ["discovery-config", "token"]),
            ]
    ) { $1 }

    /// The settings by the names of their flags, with the values that these flags would need.
    ///
    /// - Throws: `YAMLError` if the file is not valid YAML or JSON.
    package static func flags(in file: SettingsFile) throws(YAMLError) -> FlagSet {
        let root: YAMLTree? = try YAMLTree.document(in: file.text)
        var flags: FlagSet = FlagSet(additions: FlagAddition.entries(of: root, in: file))
        for entry in root?.entries ?? [] {
            // Go's decoder ignores the case of keys.
            let name: String = entry.key.lowercased()
            guard nested[name] == nil, name != "config-file" else { continue }
            flags.settings[name] = setting(name, entry.value, in: file)
        }
        for (name, keys) in nested {
            flags.settings[name] = keys.reduce(root) { $0?[$1] }.flatMap { setting(name, $0, in: file) }
        }
        return flags
    }

    private static func setting(_ name: String, _ tree: YAMLTree, in file: SettingsFile) -> FlagSetting? {
        if let scalar = WrittenScalar(tree, in: file) {
            return FlagSetting(value: TracedText(value(of: scalar, for: name)), form: .entry(scalar))
        }
        guard case .list(let elements) = tree.content else { return nil }
        return FlagSetting(
            value: TracedText(elements.compactMap(\.text).joined(separator: ",")),
            form: .list(FileSpan(file: file, range: tree.alias ?? tree.range)))
    }

    private static func value(of scalar: WrittenScalar, for name: String) -> String {
        let kind: EtcdFlags.Kind? = EtcdFlags.kind(of: name)
        // The file has nanoseconds where the flag needs a unit.
        func text(_ number: Int64) -> String { kind == .duration ? Duration.nanoseconds(number).goText : "\(number)" }
        switch scalar.meaning {
        case .null: return ""
        case .boolean(let isTrue): return "\(isTrue)"
        case .integer(let number): return text(number)
        case .fraction(let number): return Int64(exactly: number).map(text) ?? scalar.text
        case .text:
            return scalar.isBlock ? String(scalar.text.reversed().drop(while: \.isNewline).reversed()) : scalar.text
        }
    }
}
