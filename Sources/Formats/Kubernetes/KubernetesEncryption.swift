import Model

/// The provider and the key with which an API server encrypted a value.
///
/// It writes `k8s:enc:PROVIDER:VERSION:NAME:` before the data.
package struct KubernetesEncryption: Sendable, Hashable, CustomStringConvertible {
    /// The words for people, such as "provider aescbc v1, key k1"; empty if the value does not have them.
    package let description: String

    /// Reads the beginning of a value; nil if it is not encrypted.
    package init?(_ bytes: [UInt8]) {
        guard bytes.starts(with: "k8s:enc:".utf8) else { return nil }
        let words = bytes.prefix(256)
            .split(separator: UInt8(ascii: ":"), maxSplits: 5, omittingEmptySubsequences: false)
            .map { EtcdKey(Array($0)).description }
        description =
            words.count == 6
            ? "provider \(words[2]) \(words[3]), \(words[2] == "kms" ? "plugin" : "key") \(words[4])" : ""
    }
}
