import Diagnosis
import Inspectors
package import Archive
package import Etcd
import Glibc
package import Model
package import NodeReading
import System
import Transport

/// A node as it will be when its files are written; until then, they are only in memory.
package struct NodePreparation: Sendable {
    /// What the user has said about the node.
    package struct Wish: Sendable {
        /// Selects among the members of the node, or names that of an erased one.
        package fileprivate(set) var member: String?
        package let address: String?
        package let files: NodeFileWish.Mode

        package init(member: String? = nil, address: String? = nil, files: NodeFileWish.Mode = .missing) {
            self.member = member
            self.address = address
            self.files = files
        }
    }

    package private(set) var node: NodeDescription
    /// The machine with the planned files.
    package private(set) var files: NodeFiles
    /// Nil if the node has its files.
    package private(set) var writer: NodeFileWriter?
    /// The members that the saved files of all nodes name.
    package private(set) var savedMembers: [EtcdMember] = []

    /// What the plan says about the files.
    package private(set) var notes: [String] = []
    private let machine: NodeFiles
    /// The version of the etcd that wrote the backup.
    private let version: EtcdVersion?

    /// The saved files of a node, and what they describe.
    private typealias Saved = (set: NodeFileSet, node: NodeDescription)

    /// Describes the node by its own files, or else by those of a backup.
    ///
    /// `linked` are the members that the links among the saved files know.
    ///
    /// - Throws: `NodeFailure` if neither describes a member.
    package init(
        on machine: NodeFiles, sets: [NodeFileSet], linked: [EtcdMember] = [], version: String?, _ wish: Wish
    ) throws {
        self.version = version.flatMap { EtcdVersion($0) }
        let reading: Result<NodeDescription?, NodeFailure> = try NodeMembers(on: machine).target(wish.member)
        let saved: [Saved] =
            wish.files == .skip
            ? []
            : sets.compactMap { set in
                (try? NodeReader(files: .saved(set, at: machine.root)).read(as: set)).flatMap {
                    $0.dataDirectory == nil ? nil : (set, $0)
                }
            }
        let found: NodeDescription? = (try? reading.get()).flatMap { node in
            saved.contains { $0.set.node == wish.member && Self.isNeighbour(node, of: $0.node) } ? nil : node
        }
        try found?.requireKnown()
        // Nothing can start a plain process again.
        let installed: NodeDescription? = found.flatMap { $0.dataDirectory == nil || $0.distribution == nil ? nil : $0 }
        var options: Wish = wish
        if let installed, let selector = wish.member, NodeMembers.means(selector, installed) {
            options.member = installed.name
        }
        guard let first = installed ?? saved.first?.node else {
            if let process = try reading.get(), process.dataDirectory != nil {
                throw NodeFailure(
                    "neither systemd nor the kubelet starts this etcd (\(process.file.inert)); to replace its data, stop it and use `lodestone restore member`"
                )
            }
            throw NodeFailure(
                "no files of kubeadm, k3s, RKE2 or systemd describe an etcd member on this machine\n"
                    + (sets.isEmpty
                        ? "on an erased node, name backups with node files: --from LOCATION --key-file FILE"
                        : "those in the backup describe none either")
                    + "\nif you have moved etcd.yaml away, put it into /etc/kubernetes; for an etcd that starts in another way, use `lodestone restore member`"
            )
        }
        (node, files, self.machine) = (first, machine, machine)
        savedMembers = saved.map(\.node.member) + saved.flatMap(\.node.initialMembers)
        savedMembers = (savedMembers + linked).filter(\.isWellFormed)
        let authorities: [NodeFileSet.Entry] = sets.flatMap(\.files)
        // A package installs a service without any settings.
        let isErased: Bool =
            options.files == .replace
            || installed.map { $0.server == nil && $0.flags["advertise-client-urls"] == nil } ?? true
        if isErased, let other = saved.first {
            let own: Saved? = try Self.own(among: saved, named: options.member)
            try plan(own ?? other, isOwn: own != nil, isErased: true, authorities, options)
        } else if let address = options.address, !Self.hosts(of: node).contains(address) {
            var set: NodeFileSet = try NodeFileCollector.collect(
                NodeLayout(distribution: node.distribution ?? "", files: machine), etcd: node)
            // These files come from the machine itself, which still has those that a backup leaves out.
            set.omitted = []
            try plan((set, node), isOwn: true, isErased: true, set.files + authorities, options)
        } else if let own = try Self.own(among: saved, named: node.name),
            !own.set.files.allSatisfy({ NodeLayout.isManifest($0.path) || machine.exists(machine.path($0.path)) })
        {
            // A file that etcd needs and still lacks is reported before any change.
            try? plan(own, isOwn: true, isErased: false, authorities, options)
        }
        try node.requireKnown()
        if let installed, installed.starter == .staticPod, node.starter == .staticPod,
            installed.manifestPlaces != node.manifestPlaces
        {
            throw NodeFailure(
                "node files and --address apply only to etcd.yaml; for \(installed.file.inert), add --node-files none, and edit it yourself"
            )
        }
        node.completePeerURLs()
        if let name = options.member, name != node.name {
            throw NodeFailure(
                "\"--member\": \(node.file.inert) names the member \(node.member.name.inert), not \(name)")
        }
    }

    /// Writes the files; the manifest of etcd goes where the kubelet does not see it yet.
    package func write(at now: Timestamp) throws {
        guard let writer else { return }
        let (file, link): (String, String) = (
            NodeRelocation.kubeletCertificate.file, machine.path(NodeRelocation.kubeletCertificate.link)
        )
        if writer.plan.writes.contains(where: { $0.path == file }) {
            try Files<FileError>.makeDirectory(File.parent(link))
            _ = try FormerFile.setAside(link, at: now)
            guard LinkGuard.symlink(file, link) == 0 else { throw FileError(link, errno: errno) }
        }
        _ = try writer.write(at: now)
    }

    private static func own(among saved: [Saved], named name: String?) throws(NodeFailure) -> Saved? {
        if let name { return saved.first { $0.set.node == name } }
        // A node states its host name and its address itself, so these count only if no other one has the same.
        let matches: [[Saved]] = [
            saved.filter { $0.set.node == NodeFiles.hostName }, saved.filter { $0.set.host == NodeFiles.hostName },
            saved.filter { hosts(of: $0.node).allSatisfy { LocalAddress.toward($0) == $0 } },
        ]
        if let only = matches.first(where: { $0.count == 1 }) { return only.first }
        guard let several = matches.first(where: { !$0.isEmpty }) else { return nil }
        throw NodeFailure(
            "the files of \(several.map(\.set.node).listed.inert) fit this machine; name its member with --member")
    }

    /// Whether a service runs beside a saved one, of which it shares neither the unit, nor the data, nor a peer port.
    private static func isNeighbour(_ node: NodeDescription, of saved: NodeDescription) -> Bool {
        func ports(_ node: NodeDescription) -> Set<Int> {
            Set(node.member.peerURLs.compactMap { try? Endpoint(url: $0).port })
        }
        return node.unit != nil && saved.unit != nil && node.unit != saved.unit
            && node.dataDirectory != saved.dataDirectory
            && ports(node).isDisjoint(with: ports(saved))
    }

    /// The hosts by which a member is tied to its machine.
    private static func hosts(of node: NodeDescription) -> [String] {
        hosts(in: node.flags.filter { $0.key.hasSuffix("-urls") }.values.sorted().flatMap(NodeDescription.list))
    }

    private static func hosts(in urls: [String]) -> [String] {
        urls.compactMap { try? Endpoint(url: $0) }.filter { !$0.isOnLoopback }.map {
            $0.host.filter { !"[]".contains($0) }
        }.filter { !Endpoint.wildcards.contains($0) }.distinct
    }

    private mutating func plan(
        _ saved: Saved, isOwn: Bool, isErased: Bool, _ authorities: [NodeFileSet.Entry], _ options: Wish
    ) throws {
        let (layout, host): (NodeLayout, String) = (
            NodeLayout(distribution: saved.set.distribution, files: machine), NodeFiles.hostName
        )
        let listed: EtcdMember? =
            isOwn
            ? nil
            : savedMembers.first { member in
                member.name == options.member ?? host
                    || Self.hosts(in: member.peerURLs).contains { LocalAddress.toward($0) == $0 }
            }
        let name: String = isOwn ? saved.node.member.name : options.member ?? listed?.name ?? host.lowercased()
        var move: NodeRelocation = NodeRelocation(
            hosts: [:], names: isOwn ? nil : (saved.set.host ?? saved.set.node, host.lowercased()),
            authorities: authorities)
        for old in Self.hosts(of: saved.node) where !isOwn || LocalAddress.isNumeric(old) {
            let found: String? =
                LocalAddress.isNumeric(old) ? LocalAddress.toward(old) : Self.hosts(in: listed?.peerURLs ?? []).first
            guard let new = options.address ?? found else {
                throw NodeFailure(
                    "the files of \(saved.set.node.inert) have the address \(old.inert); name that of this machine with --address"
                )
            }
            if new != old { move.hosts[old] = new }
        }
        var set: NodeFileSet = saved.set
        let settings: [String] = saved.node.settingsFiles.map(layout.nodePath).map {
            $0 == NodeLayout.parkedManifest ? NodeLayout.etcdManifest : $0
        }
        // The right of a node to send its files is its own.
        if !isOwn { set.files.removeAll { $0.path.hasPrefix(NodeLayout.ownDirectory) } }
        set.files = try move.apply(to: set.files) { path in
            (settings + NodeLayout.kubeletSettings).contains(path)
                || [NodeLayout.manifests, NodeLayout.kubernetes].contains(NodeFiles.directory(of: path))
        }
        if isErased, let old = saved.node.version, let version, StaticPod.isTooOld(old, for: version.description) {
            for index in set.files.indices where set.files[index].path == NodeLayout.etcdManifest {
                set.files[index].text = StaticPod.replacing(old, with: version, in: set.files[index].text)
            }
            notes.append(
                "The saved files are from before an upgrade: etcd gets the image of \(version) in place of \(old). Upgrade the other manifests afterwards."
            )
        }
        if !isOwn { try rename(&set, to: name, saved.node, layout) }
        if layout.isKubeadm, isErased {
            set.files += try kubeletFiles(for: set, isForced: !move.hosts.isEmpty || options.files == .replace)
        }
        let forced: Set<String> =
            isErased
            ? Set(
                set.files.filter { !saved.set.files.contains($0) }.map(\.path)
                    + settings.filter { $0.hasPrefix("/etc/") } + [NodeLayout.parkedManifest]) : []
        for index in set.files.indices where isErased && set.files[index].path == NodeLayout.etcdManifest {
            set.files[index].path = NodeLayout.parkedManifest
        }

        // The plan shows the unusual places, so the user's yes allows them.
        let writer: NodeFileWriter = try NodeFileWriter(
            set, isOwn: true, layout, NodeFileWish(mode: options.files, allowed: ["/"]), startsPods: isErased,
            replacing: forced)
        var contents: [String: [UInt8]] = Dictionary(writer.plan.writes.map { (machine.path($0.path), $0.bytes) }) {
            $1
        }
        contents[machine.path(NodeLayout.etcdManifest)] = contents[machine.path(NodeLayout.parkedManifest)]
        files = machine.overlaid(with: contents)
        node = try NodeReader(files: files).read(as: set)

        guard !writer.plan.writes.isEmpty else { return }
        self.writer = writer
        describe(writer, move, layout, former: saved.set)
    }

    private func rename(_ set: inout NodeFileSet, to name: String, _ former: NodeDescription, _ layout: NodeLayout)
        throws
    {
        let texts: [String: [UInt8]] = try FlagEditor(node: former, files: .saved(set, at: machine.root)).edited([
            "name": name
        ])
        for (path, bytes) in texts {
            var entry: NodeFileSet.Entry = set.files.first { $0.path == layout.nodePath(path) } ?? NodeFileSet.Entry()
            (entry.path, entry.content) = (layout.nodePath(path), Base64.encode(bytes))
            set.files = set.files.filter { $0.path != entry.path } + [entry]
        }
    }

    private func kubeletFiles(for set: NodeFileSet, isForced: Bool) throws -> [NodeFileSet.Entry] {
        let configuration: String = String(
            decoding: try machine.bytes(machine.path(NodeRelocation.kubeletConfiguration)) ?? [], as: UTF8.self)
        let link: String = NodeRelocation.kubeletCertificate.link
        guard isForced || configuration.isEmpty || configuration.contains(link) && !machine.exists(machine.path(link)),
            let flags = try NodeFiles.saved(set, at: "").document("\(NodeLayout.manifests)/kube-apiserver.yaml")
                .flatMap(StaticPod.init)?.flags,
            let address = flags["advertise-address"]
        else { return [] }
        let server: String =
            "https://\(address.contains(":") ? "[\(address)]" : address):\(flags["secure-port"] ?? "6443")"
        return try NodeRelocation.kubeletFiles(beside: set.files, server: server, host: NodeFiles.hostName)
    }

    private mutating func describe(
        _ writer: NodeFileWriter, _ move: NodeRelocation, _ layout: NodeLayout, former: NodeFileSet
    ) {
        let moves: [String] = move.hosts.map { "\($0.value) in place of \($0.key)" }.sorted()
        let isIssued: Bool = writer.set.files.contains {
            !former.files.contains($0) && CertificateChain($0.text) != nil
        }
        let changes: [String] = (isIssued ? ["new certificates"] : []) + moves
        notes += [
            "Write \(writer.plan.writes.count.counted("node file")) of \(writer.set.node)"
                + (changes.isEmpty ? "." : ", with \(changes.listed.inert).")
        ]
        let unusual: [String] = layout.unusual(
            among: writer.places, allowed: [NodeRelocation.kubeletCertificate.file])
        if !unusual.isEmpty { notes.append("Outside the usual directories: \(unusual.listed.inert).") }
        if !writer.plan.left.isEmpty {
            notes.append(
                "These differ from the backup, and stay unless you add --node-files replace: \(writer.plan.left.listed.inert)."
            )
        }
        if !writer.set.omitted.isEmpty {
            notes.append("Not in the backup: \(writer.set.omitted.joined(separator: "; ").inert).")
        }
        if move.names == nil, !moves.isEmpty {
            notes.append("Load balancers, DNS names and other machines keep the former address; change them yourself.")
        }
    }
}
