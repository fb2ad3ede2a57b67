import Archive
import Etcd
import Model
import NodeReading
import NodeRepair
import System

/// The part of `restore member` that finds the node files of a backup, and chooses those for this machine.
struct NodeFileRestore: Sendable {
    let sets: [NodeFileSet]
    let layout: NodeLayout
    private let options: NodeFileOptions
    /// What the files on this machine said about etcd before the restore; nil if it had none.
    let installed: NodeDescription?

    /// The data directory that the restore writes; nil if it writes none.
    var target: String?

    /// Ends a feed before its data.
    private struct Enough: Error {}

    /// Reads the node files of a state; nil if it has none, or if the user may not read them.
    ///
    /// - Throws: `CommandFailure` if they are those of another distribution; the errors of `feed`.
    init?(
        _ feed: StatePart.Feed, _ layout: NodeLayout, _ options: NodeFileOptions, installed: NodeDescription?,
        in session: Session
    ) async throws {
        var (note, found): (NodeFileNote?, [NodeFileSet]) = (nil, [])
        do {
            try await feed(false) { part in
                if case .failure(let error) = part { throw error }
                if case .nodeFiles(let sets) = part { found = sets }
                guard case .plan(let plan) = part else { throw Enough() }
                note = plan.backup.nodeFileNote
                if plan.backup.nodeFiles == nil { throw Enough() }
            }
        } catch is Enough {}
        guard let note else { return nil }
        guard let first = found.first else {
            try session.warnOnce(
                note.name.isEmpty
                    ? "the backup has no node files: \(note.problem.inert)"
                    : "the controller sends node files only to users with the rights \"get\" and \"reveal\" on secrets")
            return nil
        }
        sets = found.filter { $0.distribution == layout.distribution }
        (self.layout, self.options, self.installed) = (layout, options, installed)
        guard !sets.isEmpty else {
            throw CommandFailure(
                "the node files of the backup are not those of \(layout.distribution); use "
                    + (first.distribution == NodeLayout.systemd
                        ? "`lodestone recover`" : "--\(first.distribution.inert)")
            )
        }
    }

    /// The member that ran on a machine with this host name, or else that name.
    var ownName: String { NodeFileSet.own(among: sets, host: NodeFiles.hostName)?.node ?? NodeFiles.hostName }

    /// The members that the saved files of all nodes name.
    var members: [EtcdMember] {
        let nodes: [NodeDescription] = sets.compactMap(Self.node)
        return nodes.map(\.member) + nodes.flatMap(\.initialMembers)
    }

    private static func node(of set: NodeFileSet) -> NodeDescription? {
        try? NodeReader(files: .saved(set, at: "")).read(as: set)
    }

    /// The options with which another member gets its files.
    var arguments: [String] { ["--\(layout.distribution)"] + options.allowed.flatMap { ["--allow-path", $0] } }

    /// The data directory that a member had, as a path on this machine; nil if no node ran a member.
    ///
    /// - Throws: `CommandFailure` if it is in an unusual place, which the user must name.
    func dataDirectory(of member: String?) throws -> String? {
        let own: NodeFileSet? = sets.first { $0.node == member ?? ownName }
        guard let path = own?.dataDirectory ?? sets.compactMap(\.dataDirectory).first else { return nil }
        let place: String = layout.files.path(path)
        guard layout.unusual(among: [path], allowed: options.allowed).isEmpty else {
            throw CommandFailure(
                "the node had its data in an unusual place; if you expect it there, add "
                    + "\(ShellCommand(arguments: ["--data-dir", place]))")
        }
        try NodeFileWriter.requireInRoot(path, of: layout)
        return place
    }

    /// Plans the files of a member; one without files of its own gets the shared files of another member.
    ///
    /// - Returns: nil if no node ran a member: the machines of an external etcd get no keys of Kubernetes.
    /// - Throws: `CommandFailure`.
    func writer(for member: String, needs: NodeFileNeeds) throws -> NodeFileWriter? {
        let members: [NodeFileSet] = sets.filter { $0.dataDirectory != nil }
        // Earlier releases gave the files of a node with etcd as a service the name of its host.
        let own: NodeFileSet? =
            sets.first { $0.node == member } ?? sets.first { $0.node == NodeFiles.hostName && $0.dataDirectory == nil }
        guard let set = own ?? members.first(where: { needs.lack(of: $0) == nil }) ?? members.first else { return nil }
        return try NodeFileWriter(set, isOwn: own != nil, layout, options.wish, startsPods: startsPods(of: set))
    }

    /// People stop Pods by moving their manifests away, so only an erased node gets them, and etcd never starts empty.
    private func startsPods(of set: NodeFileSet) -> Bool {
        guard let data = set.dataDirectory.map(layout.files.path) else { return installed == nil }
        return installed?.dataDirectory == nil
            && (target?.split(separator: "/") == data.split(separator: "/") || File.exists("\(data)/member"))
    }

    /// Plans the files without the data, which has the names of the members.
    ///
    /// - Throws: `CommandFailure` if the node is unknown.
    func writer(named name: String?) throws -> NodeFileWriter {
        // The files of a further node may never have been saved.
        let isOnlyNode: Bool = sets.count == 1 && LocalAddress.isOwn(anyOf: Self.node(of: sets[0])?.peerURLs ?? [])
        let node: String = name ?? (isOnlyNode ? sets[0].node : ownName)
        guard name != nil || sets.contains(where: { $0.node == node }),
            let writer = try writer(for: node, needs: NodeFileNeeds())
        else {
            throw CommandFailure(
                "the backup has the files of \(sets.map(\.node).joined(separator: ", ").inert); name one with --member")
        }
        return writer
    }
}
