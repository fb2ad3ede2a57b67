import Archive
import Model
import NodeReading

/// The files of one node that still have a former address, as paths of that node.
struct AddressTraces: Sendable, Equatable {
    var settings: [String] = []
    var certificates: [String] = []

    /// Where a control-plane node has addresses; a path with a final slash stands for the files of a directory.
    private static let places: [String] =
        ["", "manifests/", "pki/", "pki/etcd/"].map { "\(NodeLayout.kubernetes)/\($0)" } + NodeLayout.kubeletSettings
        + KubeletSettings.extraFlags + [
            "/etc/systemd/system/kubelet.service.d/", "/root/.kube/config", "/etc/hosts", "/etc/haproxy/",
            "/etc/keepalived/", "/etc/nginx/",
        ]

    /// Searches a machine; a file that cannot be read is left out.
    static func of(_ address: String, on machine: NodeFiles) -> AddressTraces {
        let paths: [String] = places.flatMap { place in
            place.hasSuffix("/")
                ? ((try? machine.names(in: machine.path(String(place.dropLast())))) ?? []).map { place + $0 } : [place]
        }
        var traces: AddressTraces = AddressTraces()
        for path in paths.distinct where !path.contains(FormerFile.mark) && !path.contains("/manifests/.") {
            traces.add(path, (try? machine.bytes(machine.path(path))) ?? [], ifItHas: address)
        }
        return traces
    }

    static func of(_ address: String, in set: NodeFileSet) -> AddressTraces {
        var traces: AddressTraces = AddressTraces()
        // A link follows its cluster by itself.
        for file in set.files where !file.path.hasPrefix(NodeLayout.ownDirectory) {
            traces.add(file.path, file.bytes, ifItHas: address)
        }
        return traces
    }

    private mutating func add(_ path: String, _ bytes: [UInt8], ifItHas address: String) {
        let text: String = String(decoding: bytes, as: UTF8.self)
        if CertificateChain(text)?.covers(address) == true { certificates.append(path) }
        // etcd reads its initial cluster only while it has no data.
        let lines: [Substring] = text.split(whereSeparator: \.isNewline).filter {
            !$0.contains("initial-cluster") && !$0.contains("INITIAL_CLUSTER")
        }
        if lines.contains(where: { !HostText.places(of: address, in: String($0)).isEmpty }) { settings.append(path) }
    }
}
