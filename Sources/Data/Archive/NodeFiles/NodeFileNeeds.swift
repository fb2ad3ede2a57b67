import Crypto
package import Etcd
import Model

/// What the data of Kubernetes shows about the files that its API server needs.
///
/// The key of service accounts leaves no trace that every cluster has, so it is not among them.
package struct NodeFileNeeds: Sendable, Equatable {
    /// The number of live values for each beginning `k8s:enc:PROVIDER:VERSION:NAME:`.
    package var encrypted: [String: Int] = [:]
    /// The keys under which k3s and RKE2 keep what they encrypt with their token.
    package var tokenKeys: Set<String> = []
    /// The fingerprints of the certificate authorities that the cluster publishes.
    package var authorities: Set<String> = []

    /// The prefix of `tokenKeys`.
    package static let tokenPrefix: String = "/bootstrap/"
    /// The ends of the keys with authorities; the second also keeps former ones, so it counts only without the first.
    private static let authorityKeys: [[UInt8]] = ["kube-root-ca.crt", "extension-apiserver-authentication"].map {
        Array("/configmaps/kube-system/\($0)".utf8)
    }
    private static let mark: [UInt8] = Array("k8s:enc:".utf8)
    /// How many bytes of a value are searched for the name of an unknown key.
    private static let longestPrefix: Int = 128

    package init() {}

    /// What an outline must have of the values, so that it shows the same needs as the whole database.
    static func keptBytes(knowing sets: [NodeFileSet]) -> DatabaseOutline.KeptBytes {
        let longest: Int = sets.flatMap(\.encryptionPrefixes).reduce(longestPrefix) { max($0, $1.utf8.count) }
        return { key, value in
            if authorityKeys.contains(where: { key.suffix($0.count).elementsEqual($0) }) { return value.count }
            return value.starts(with: mark) ? longest : 0
        }
    }

    /// Reads the latest state of a database; this blocks the thread.
    ///
    /// The name of an encryption key can contain colons, as those of k3s do, so only `sets` show where it ends.
    package init(of outline: DatabaseOutline, knowing sets: [NodeFileSet]) throws(DatabaseError) {
        let (mark, token): ([UInt8], [UInt8]) = (Self.mark, Array(Self.tokenPrefix.utf8))
        let ends: [[UInt8]] = Self.authorityKeys
        var prefixes: [[UInt8]] = Set(sets.flatMap(\.encryptionPrefixes)).map { Array($0.utf8) }
            .sorted { $0.count > $1.count }
        // The position in `prefixes` for the hash of each encrypted key.
        var live: [Int: Int] = [:]
        var (tokens, published): (Set<String>, [[UInt8]]) = ([], ends.map { _ in [] })
        try outline.forEachRecord { (record) throws(DatabaseError) in
            let (key, value): (UnsafeRawBufferPointer, UnsafeRawBufferPointer) = (
                record.content.key, record.content.value
            )
            if value.starts(with: mark) {
                let index: Int = prefixes.firstIndex { value.starts(with: $0) } ?? prefixes.count
                // The last entry stands for all further ones, so that arbitrary values cannot slow the search down.
                if index == prefixes.count { prefixes.append(index < 256 ? Self.prefix(of: value) : mark) }
                live[Self.hash(key)] = index
            } else if !live.isEmpty {
                live[Self.hash(key)] = nil
            }
            if key.starts(with: token) {
                let name: String = String(decoding: key, as: UTF8.self)
                if record.isTombstone { tokens.remove(name) } else { tokens.insert(name) }
            } else if let index = ends.firstIndex(where: { key.suffix($0.count).elementsEqual($0) }) {
                published[index] = Array(value)
            }
        }
        let names: [String] = prefixes.map { String(decoding: $0, as: UTF8.self) }
        for index in live.values { encrypted[names[index], default: 0] += 1 }
        tokenKeys = tokens
        authorities = Set(published.map(Self.fingerprints).first { !$0.isEmpty } ?? [])
    }

    private static func hash(_ key: UnsafeRawBufferPointer) -> Int {
        var hasher: Hasher = Hasher()
        hasher.combine(bytes: key)
        return hasher.finalize()
    }

    private static func prefix(of value: UnsafeRawBufferPointer) -> [UInt8] {
        let colons: [Int] = value.indices.prefix(longestPrefix).filter { value[$0] == UInt8(ascii: ":") }
        return Array(value.prefix((colons.prefix(5).last ?? 0) + 1))
    }

    /// The SHA-256 of each certificate in PEM text, which may be inside protobuf or JSON.
    package static func fingerprints(in bytes: [UInt8]) -> [String] {
        let text: String = String(decoding: bytes, as: UTF8.self).replacing("\\n", with: "").replacing("\\r", with: "")
        return text.split(separator: "BEGIN CERTIFICATE-----").dropFirst().compactMap { block in
            Base64.decode(block.prefix { $0 != "-" }.filter { !$0.isWhitespace }).map { Hex.encode(SHA256.hash($0)) }
        }
    }

    /// What the files of one node lack, as the object of a sentence; nil if they fit.
    package func lack(of set: NodeFileSet) -> String? {
        var parts: [String] = encrypted.filter { !set.encryptionPrefixes.contains($0.key) }.sorted { $0.key < $1.key }
            .prefix(3).map { prefix, count in
                let words: [Substring] = prefix.dropLast().split(separator: ":", maxSplits: 4)
                let name: String = words.count == 5 ? " \"\(words[4])\" (\(words[2]))" : ""
                return "the encryption key\(name.inert) of \(count) \(count == 1 ? "object" : "objects")"
            }
        if !tokenKeys.isEmpty, !["kubeadm", "systemd"].contains(set.distribution),
            tokenKeys.isDisjoint(with: set.tokenKeys)
        {
            parts.append("the server token of the data")
        }
        if !authorities.isEmpty, authorities.isDisjoint(with: set.authorities) {
            parts.append("the certificate authority that the cluster publishes")
        }
        return parts.isEmpty ? nil : parts.joined(separator: " and ")
    }

    /// Why the files of some nodes do not fit the data; nil if all do.
    package func problem(with sets: [NodeFileSet]) -> String? {
        // A node that runs only etcd has no authority of Kubernetes, and needs none while another node has it.
        let servers: [NodeFileSet] = sets.filter { !$0.authorities.isEmpty }
        let problems: [String] = (servers.isEmpty ? sets : servers).compactMap { set in
            lack(of: set).map { "the files of \(set.node.inert) lack \($0)" }
        }
        return problems.isEmpty ? nil : problems.joined(separator: "; ")
    }
}
