import Crypto
import Model

/// What the files of a node of kubeadm say about its kubelet.
package struct KubeletSettings: Sendable, Equatable {
    /// The name of the Node, by the flags or the host name.
    package let name: String
    /// The name in the kubelet's certificate, which is the only one that it may register.
    package let certifiedName: String?
    /// The socket of the container runtime, if kubeadm looks for it in an annotation of the Node.
    ///
    /// Since 1.34, kubeadm keeps it in `instance-config.yaml` instead.
    package let annotatedSocket: String?

    package static let certificate: String = "/var/lib/kubelet/pki/kubelet-client-current.pem"
    /// The files in which the packages of the kubelet let users add flags.
    package static let extraFlags: [String] = ["/etc/default/kubelet", "/etc/sysconfig/kubelet"]

    /// A file that cannot be read counts as empty.
    package init(_ files: NodeFiles, host: String) {
        func text(_ path: String) -> String {
            String(decoding: (try? files.bytes(files.path(path))) ?? [], as: UTF8.self)
        }
        let lines: [Substring] = (NodeLayout.kubeletSettings + Self.extraFlags).flatMap {
            text($0).trimmingPrefix("\u{FEFF}").split(whereSeparator: \.isNewline)
        }
        let words: [Substring] = lines.filter { !String($0).trimmed.hasPrefix("#") }.flatMap { line in
            line.replacing("=--", with: " --").split { $0.isWhitespace || $0 == "\"" || $0 == "'" }
        }
        let flags: [String: String] = StaticPod.flags(in: words.map(String.init))
        name = (flags["hostname-override"] ?? host).lowercased()
        let subject: String = CertificateChain(text(Self.certificate))?.first.subject ?? ""
        certifiedName = subject.firstRange(of: "system:node:").map { user in
            String(subject[user.upperBound...].prefix { $0.isLetter || $0.isNumber || $0 == "." || $0 == "-" })
        }
        let configured: String? =
            (try? files.document(files.path("/var/lib/kubelet/config.yaml")))?["containerRuntimeEndpoint"]?.string
        let sockets: [String] = [flags["container-runtime-endpoint"], configured].compactMap(\.self)
        annotatedSocket =
            files.exists(files.path("/var/lib/kubelet/instance-config.yaml"))
            ? nil : sockets.first { !$0.isEmpty } ?? "unix:///var/run/containerd/containerd.sock"
    }
}
