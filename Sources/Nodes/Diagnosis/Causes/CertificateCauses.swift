import Inspectors
import Model

extension FindingCode {
    /// A certificate of a node has expired, or is not valid yet by the clock of that node.
    static let certificateNotValid: FindingCode = "CertificateNotValid"
    /// A certificate of a node is missing or damaged, or does not fit its key, its authority or its address.
    static let certificateUnfit: FindingCode = "CertificateUnfit"
    /// The clock of a node differs from that of another member.
    static let nodeClockDiffers: FindingCode = "NodeClockDiffers"
}

/// Finds the causes in the certificates and the clock of a node.
struct CertificateCauses {
    let node: NodeSituation

    /// Members name their time in whole seconds, and an answer can take some.
    private static let clockTolerance: Duration = .seconds(10)
    private static let setClock: Remedy = "set it with `timedatectl set-ntp true`"

    private var machine: MachineFacts { node.machine }

    var all: [NodeCause] { [expired, early, differingClock].compactMap(\.self) + unfit }

    private var expired: NodeCause? {
        let files: [MachineFacts.CertificateFile] = machine.certificates.filter {
            $0.validity.map { $0.upperBound < machine.time } ?? false
        }
        guard let end = files.compactMap(\.validity?.upperBound).min() else { return nil }
        return invalid(
            files, "expired at \(end)",
            remedy:
                clock(otherwise: renew(files))
        )
    }

    private var early: NodeCause? {
        let files: [MachineFacts.CertificateFile] = machine.certificates.filter {
            $0.validity.map { $0.lowerBound > machine.time } ?? false
        }
        guard let start = files.compactMap(\.validity?.lowerBound).max() else { return nil }
        return invalid(
            files, "will be valid only from \(start)",
            remedy:
                clock(otherwise: renew(files))
        )
    }

    /// Certificates that are renewed by a wrong clock fail on all other machines.
    private func clock(otherwise renewal: Remedy) -> Remedy {
        "The clock of this machine shows \(machine.time.wholeSeconds). If that is wrong, \(Self.setClock). Otherwise: \(renewal)"
    }

    private func invalid(_ files: [MachineFacts.CertificateFile], _ state: String, remedy: Remedy) -> NodeCause {
        let paths: [String] = files.map(\.path).distinct
        let isOfMember: Bool = files.contains { $0.role != .client }
        return node.cause(
            .certificateNotValid, .critical,
            "the \(paths.count == 1 ? "certificate" : "certificates") \(paths.listed) \(state), so "
                + (isOfMember ? "members and clients cannot connect" : "this command cannot ask etcd"),
            remedy: remedy, isOfMember && !node.serves ? .obstacle : .advice)
    }

    /// etcd reads its certificate for each new connection, but an authority only at its start.
    private func renew(_ files: [MachineFacts.CertificateFile]) -> Remedy {
        if let authority = files.first(where: { $0.role == .authority }) {
            return """
                Sign the authority \(authority.path) again with its present key, copy it to all nodes, and restart \
                etcd on each.
                """
        }
        let written: Remedy =
            machine.isPlanned
            ? "First write the node files, with --only-node-files of \"lodestone restore member\". " : ""
        let start: Remedy = node.runs ? "" : " Then \(node.start)."
        switch machine.starter {
        case .staticPod:
            return """
                \(written)Run `kubeadm certs renew all` on each control-plane node; etcd uses the new files at once.\(start) \
                Restart the other Pods of the control plane afterwards.
                """
        case .server(let service): return "Run `systemctl restart --no-block \(shell: service)`, which renews them."
        case .service, .unknown:
            return "\(written)Replace the files with new ones from the same authority; etcd uses them at once.\(start)"
        }
    }

    private var unfit: [NodeCause] {
        var described: Set<String> = []
        return machine.certificates.compactMap { file in
            guard let flaw = file.flaw, described.insert(file.path).inserted else { return nil }
            let (problem, stopsStart): (String, Bool) = Self.describe(flaw, of: file.path)
            if stopsStart, file.role != .client {
                return node.hindrance(.certificateUnfit, problem, steps: replace(file, flaw))
            }
            // Members may use several authorities, and a name that this machine does not know.
            guard !node.serves, node.runs else { return nil }
            return node.cause(
                .certificateUnfit, .critical, problem + node.warnings, remedy: replace(file, flaw),
                file.role == .peer ? .obstacle : .advice)
        }
    }

    private static func describe(_ flaw: MachineFacts.CertificateFile.Flaw, of path: String) -> (String, Bool) {
        switch flaw {
        case .missing(let file): ("etcd needs \(file), which does not exist", true)
        case .unreadable(let file): ("\(file) contains no certificate or key in PEM", true)
        case .wrongKey(let key): ("the key \(key) does not belong to the certificate \(path)", true)
        case .otherAuthority(let authority): ("the authority \(authority) has not signed \(path)", false)
        case .otherHost(let host): ("the certificate \(path) is not valid for \(host)", false)
        case .onlyForServers:
            ("the peer certificate \(path) is not valid for clients, which other members demand", false)
        }
    }

    private func replace(_ file: MachineFacts.CertificateFile, _ flaw: MachineFacts.CertificateFile.Flaw) -> Remedy {
        guard file.role != .authority else { return "Copy that file from another node, or from a backup." }
        let stem: String = String(file.path.dropLast(".crt".count))
        let name: String = String(stem.split(separator: "/").last ?? "")
        guard node.isStaticPod, ["server", "peer", "healthcheck-client"].contains(name), !machine.isPlanned else {
            let fromBackup: Remedy =
                "Backups with node files have them too: add --from LOCATION --key-file FILE to \(node.recover())."
            let own: Remedy =
                "Restore the certificate and its key, or issue new ones from the authority of the members."
            return flaw == .missing(file.path) && node.isRepairable ? "\(own) \(fromBackup)" : own
        }
        // kubeadm keeps a file that exists, and takes the address of the default route.
        let former: [String] = ["crt", "key"].map { "\(stem).\($0)" }.filter { flaw != .missing($0) }
        let steps: [ShellCommand] =
            former.map { "mv --backup=numbered \(shell: $0) \(shell: $0).unfit" } + [
                "kubeadm init phase certs etcd-\(shell: name)"
            ]
        return """
            Make sure that the authority of etcd is the same as on the other nodes. Run \(Remedy(inOrder: steps)), with \
            --config if you made the node with a file.
            """
    }

    private var differingClock: NodeCause? {
        let peers: [PeerSighting] = node.facts.peers.filter {
            $0.clockOffset.map { max($0, .zero - $0) > Self.clockTolerance } ?? false
        }
        guard let offset = peers.first?.clockOffset else { return nil }
        return node.cause(
            .nodeClockDiffers, .warning,
            "the clock of this machine is \(max(offset, .zero - offset).ageText) \(offset > .zero ? "behind" : "ahead of") "
                + "that of \(peers.map(\.member.label).listed); new certificates and tokens can fail",
            remedy: "On the machine with the wrong clock, \(Self.setClock).", .advice)
    }
}
