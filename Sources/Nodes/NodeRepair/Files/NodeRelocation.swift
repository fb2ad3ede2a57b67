import Diagnosis
import Inspectors
import Manifests
import Archive
import Crypto
import Model
import NodeReading

/// Adapts the files of a node to a machine with another address or name.
struct NodeRelocation: Sendable {
    /// The new host for each former one in the URLs of the member.
    var hosts: [String: String]
    /// The former and the new host name, if the files are those of another node.
    var names: (former: String, new: String)?
    /// The files in which the authorities and their keys are searched.
    var authorities: [NodeFileSet.Entry]

    /// kubeadm issues certificates for the same time.
    private static let lifetime: Duration = .seconds(365 * 86400)

    /// Replaces the hosts in the settings, and gives the certificates for them new hosts and keys.
    ///
    /// - Throws: `NodeFailure` if a certificate is needed, and the key of its authority is not there.
    func apply(to files: [NodeFileSet.Entry], settings: (String) -> Bool) throws -> [NodeFileSet.Entry] {
        var replaced: [String: String] = [:]
        for file in files where replaced[file.content] == nil {
            guard let old = CertificateChain(file.text)?.first, !old.isAuthority else { continue }
            // After an interruption, a new certificate can stand beside its former key.
            let fitting: NodeFileSet.Entry? = Self.key(of: old, among: files)
            let beside: NodeFileSet.Entry? = files.first { other in
                [".key", "-key.pem"].contains { other.path == file.path.dropLast(4) + $0 }
            }
            guard
                try hosts.contains(where: {
                    try old.covers(host: $0.value) ? fitting == nil && beside != nil : old.covers(host: $0.key)
                })
            else { continue }
            guard let authority = authority(of: old), let key = fitting ?? beside else {
                throw NodeFailure(
                    "\(file.path.inert) is not valid for \(Set(hosts.values).sorted().listed), and the backup lacks the key of its authority; "
                        + "give this machine the former address, or set up the files of the node with your own tool; then run the command again"
                )
            }
            let new: IssuedCertificate = try authority.reissue(old, lifetime: Self.lifetime) { name in
                hosts.first { LocalAddress.isSame($0.key, name) }?.value ?? (name == names?.former ? names?.new : nil)
                    ?? name
            }
            replaced[file.content] = new.certificatePEM
            replaced[key.content, default: ""] += new.privateKeyPEM
        }
        return files.map { file in
            var file: NodeFileSet.Entry = file
            if let text = replaced[file.content] {
                file.text = text
            } else if settings(file.path), adapt(file.text) != file.text {
                file.text = adapt(file.text)
            }
            return file
        }
    }

    /// The text with the new hosts; a list that has both, such as that of `--etcd-servers`, stays.
    ///
    /// In the files of another node, that list keeps the other node's member, and gets this one too.
    func adapt(_ text: String) -> String {
        var pairs: [(String, String)] = hosts.sorted { $0.key < $1.key }.map {
            LocalAddress.isNumeric($0) ? ($0, $1) : ("//\($0)", "//\($1)")
        }
        if let names { pairs.append(("hostname-override=\(names.former)", "hostname-override=\(names.new)")) }
        return text.utf8.split(separator: 10, omittingEmptySubsequences: false).map { bytes in
            var line: String = String(decoding: bytes, as: UTF8.self)
            guard names != nil, let list = Self.serverList(in: line) else { return Self.replacing(pairs, in: line) }
            let present: String = String(line[list])
            let urls: [Substring] = (present + "," + Self.replacing(pairs, in: present)).split(separator: ",")
            line.replaceSubrange(list, with: urls.map(String.init).distinct.joined(separator: ","))
            return line
        }.joined(separator: "\n")
    }

    private static func replacing(_ pairs: [(String, String)], in text: String) -> String {
        var line: String = text
        for (old, new) in pairs where HostText.places(of: new, in: line).isEmpty {
            for place in HostText.places(of: old, in: line).reversed() { line.replaceSubrange(place, with: new) }
        }
        return line
    }

    /// The value of `--etcd-servers` in a line of its own; nil unless it names several members.
    private static func serverList(in line: String) -> Range<String.Index>? {
        guard let flag = line.firstRange(of: "--etcd-servers="), line.trimmed.hasPrefix("- ") else { return nil }
        let value: Substring = line[flag.upperBound...].prefix { !$0.isWhitespace && !"\"'".contains($0) }
        return value.contains(",") ? value.startIndex..<value.endIndex : nil
    }

    /// The credentials of the kubelet, which no backup has; none if the files lack the key of Kubernetes' authority.
    ///
    /// The certificate is a link, as the kubelet needs it to renew the certificate by itself.
    static func kubeletFiles(beside files: [NodeFileSet.Entry], server: String, host: String) throws -> [NodeFileSet
        .Entry]
    {
        guard let file = files.first(where: { $0.path == "\(NodeLayout.kubernetes)/pki/ca.crt" }),
            let certificate = CertificateChain(file.text)?.first,
            let key = key(of: certificate, among: files)
        else { return [] }
        var set: NodeFileSet = NodeFileSet()
        set.files = files
        let issued: IssuedCertificate = try CertificateAuthority(
            certificatePEM: certificate.pem, privateKeyPEM: key.text
        ).issueClientCertificate(
            commonName: "system:node:\(KubeletSettings(.saved(set, at: ""), host: host).name)",
            organizations: ["system:nodes"], lifetime: lifetime)
        let cluster: Value = ["server": .string(server), "certificate-authority": .string(file.path)]
        let user: Value = [
            "client-certificate": .string(kubeletCertificate.link), "client-key": .string(kubeletCertificate.link),
        ]
        let configuration: Value = [
            "apiVersion": "v1", "kind": "Config", "clusters": [["name": "default", "cluster": cluster]],
            "users": [["name": "default", "user": user]],
            "contexts": [["name": "default", "context": ["cluster": "default", "user": "default"]]],
            "current-context": "default",
        ]
        return [
            (kubeletCertificate.file, issued.certificatePEM + issued.privateKeyPEM),
            (kubeletConfiguration, configuration.yaml),
        ].map { path, text in
            var entry: NodeFileSet.Entry = NodeFileSet.Entry()
            (entry.path, entry.modified) = (path, file.modified)
            entry.text = text
            return entry
        }
    }

    static let kubeletConfiguration: String = "\(NodeLayout.kubernetes)/kubelet.conf"
    static let kubeletCertificate: (file: String, link: String) = (
        "/var/lib/kubelet/pki/kubelet-client-recovered.pem", KubeletSettings.certificate
    )

    private func authority(of certificate: Certificate) -> CertificateAuthority? {
        for file in authorities {
            guard let signer = CertificateChain(file.text)?.first, signer.isAuthority,
                (try? certificate.isSigned(by: signer)) == true,
                let key = Self.key(of: signer, among: authorities)
            else { continue }
            return try? CertificateAuthority(certificatePEM: signer.pem, privateKeyPEM: key.text)
        }
        return nil
    }

    private static func key(of certificate: Certificate, among files: [NodeFileSet.Entry]) -> NodeFileSet.Entry? {
        files.first { (try? certificate.belongs(toPrivateKeyPEM: $0.text)) == true }
    }
}

extension NodeFileSet.Entry {
    package var text: String {
        get { String(decoding: bytes, as: UTF8.self) }
        set { content = Base64.encode(Array(newValue.utf8)) }
    }
}
