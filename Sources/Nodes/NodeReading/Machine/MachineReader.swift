import Diagnosis
import Etcd
import Model
import System
import Threads
import Transport

/// Reads what the machine of a member shows about it; it changes nothing.
struct MachineReader: Sendable {
    let node: NodeDescription
    /// The files of the machine, with those that a recovery will write.
    let files: NodeFiles
    /// The member that the files on the disk describe, while `node` is that of a plan.
    let installed: NodeDescription?
    let isPlanned: Bool
    let environment: [String: String]

    func read(beside facts: NodeFacts, at time: Timestamp) async throws -> MachineFacts {
        var machine: MachineFacts = try await BlockingTask.run { local(beside: facts, at: time) }
        let members: [EtcdMember] = facts.disk.members + facts.sightings.flatMap(\.members)
        let urls: MemberURLs = MemberURLs(flags: node.flags)
        let own: [Endpoint] = urls.listening + urls.advertisedPeer + urls.advertisedClient
        let listed: [Endpoint] = members.flatMap(\.peerURLs).compactMap { try? Endpoint(url: $0) }
        machine.resolved = try await Self.resolve((own + listed).map(\.host).distinct)
        for url in own where url.isNumeric { machine.routes[url.host] = LocalAddress.toward(url.host) }
        machine.lastWords = await LogReader(node: node, files: files, environment: environment)
            .lastWords(of: machine.process, at: time)
        return machine
    }

    private func local(beside facts: NodeFacts, at time: Timestamp) -> MachineFacts {
        var machine: MachineFacts = MachineFacts(time: time, dataDirectory: node.dataDirectory ?? "")
        machine.starter = starter
        if case .service(let unit) = machine.starter, let systemd = files.systemd {
            machine.serviceStart = ServiceStart(of: unit, asking: systemd)
        }
        machine.flags = node.flags
        machine.settingsFiles =
            machine.starter == .unknown ? [] : node.configurationFile.map { [$0] } ?? node.settingsFiles
        machine.isPlanned = isPlanned
        machine.misplaced = node.misplaced
        machine.manifestCopies = manifestCopies
        machine.addresses = OwnAddress.interfaces
        machine.certificates = CertificateFileReader(node: node, files: files).all
        let processes: ProcessReader = ProcessReader(node: node, installed: installed, files: files)
        machine.listeners = processes.rivals
        machine.process = processes.own
        if facts.ownSighting == nil { machine.lockHolder = processes.lockHolder }
        let storage: StorageReader = StorageReader(node: node, files: files)
        machine.lacks = storage.lacks
        machine.closedPaths = storage.closedPaths
        machine.volumes = storage.volumes
        machine.databaseUse = storage.databaseUse
        if facts.ownSighting?.revision ?? facts.disk.reach ?? 1 == 1 { machine.otherData = storage.otherData }
        return machine
    }

    private var starter: MachineFacts.Starter {
        if let server = node.server { return .server(server.service) }
        switch node.starter {
        case .staticPod:
            return .staticPod(manifest: node.file, isParked: node.file == files.path(node.manifestPlaces.parked))
        case .service(let unit, _, _): return .service(unit)
        case nil: return .unknown
        }
    }

    /// The kubelet reads each file whose name does not begin with a dot, also `etcd.yaml.bak`.
    private var manifestCopies: [String] {
        guard node.starter == .staticPod else { return [] }
        func name(in file: String) -> Value? {
            guard let document = try? files.document(file), StaticPod(document)?.program == .etcd else { return nil }
            return document[path: "metadata", "name"]
        }
        let directory: String = files.path(NodeLayout.manifests)
        let own: Value? = name(in: node.file)
        return ((try? files.names(in: directory)) ?? []).filter { !$0.hasPrefix(".") }.map { "\(directory)/\($0)" }
            .filter { $0 != node.file && own != nil && name(in: $0) == own }
    }

    /// A name server that does not answer takes ten seconds for each name, so all are resolved at once.
    private static func resolve(_ hosts: [String]) async throws -> [String: [String]] {
        try await withThrowingTaskGroup(of: (String, [String]).self) { group in
            for host in hosts { group.addTask { try await BlockingTask.run { (host, OwnAddress.resolve(host)) } } }
            return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}
