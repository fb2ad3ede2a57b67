import Archive
import Crypto
import Etcd
import Model
import NodeReading
import Observers
import Transport

/// Sends the present files, client certificate and etcd of this node to the controller.
struct NodeSync {
    let session: Session

    /// Reads what a sync would send.
    static func request(for link: NodeLink) throws -> (request: NodeSyncRequest, etcd: NodeDescription) {
        let files: NodeFiles = NodeFiles(root: link.root)
        let etcd: NodeDescription = try link.etcd(in: files)
        var request: NodeSyncRequest = NodeSyncRequest()
        request.node = try NodeFileCollector.collect(
            NodeLayout(distribution: link.distribution, files: files), etcd: etcd)
        if !link.keepsFiles { request.node.files = [] }
        request.lineage = link.lineage
        for (key, path) in etcd.clientFiles.merging(link.certificates, uniquingKeysWith: { $1 }) {
            request.certificates[key] = try files.text(path)
        }
        return (request, etcd)
    }

    /// Syncs one link, and returns sentences about the result; `servers` replace those of the link if they work.
    func run(_ stored: NodeLink, servers: [String] = []) async throws -> [String] {
        let engine: HTTPEngine = HTTPEngine()
        defer { engine.shutdown() }
        var (link, changes): (NodeLink, [String]) = (stored, [])
        link.note(clusterID: try Self.request(for: link).request.node.clusterID ?? "")
        if link != stored { try link.save() }
        // The link is one of the files, so an answer that changes it needs another round.
        for _ in 1...3 {
            let (request, etcd): (NodeSyncRequest, NodeDescription) = try Self.request(for: link)
            var next: NodeLink = link
            if !servers.isEmpty { next.controller.servers = servers }
            next.controller.servers = try await find(next, request, searches: servers.isEmpty, on: engine)
            let client: APIClient = try next.controller.client(on: engine, in: session)
            let answer: NodeSyncAnswer = try await send(request, of: link, with: client)
            changes += answer.changes
            next.keepsFiles = answer.keepsFiles
            if !answer.members.isEmpty { next.peers = answer.members }
            if next != link { try next.save() }
            guard answer.problem.isEmpty else { throw CommandFailure("etcdcluster/\(link.cluster): \(answer.problem)") }
            guard next != link else {
                changes += try await sendPrograms(of: etcd, after: answer, with: client)
                break
            }
            link = next
        }
        return (changes.isEmpty ? ["this node is up to date"] : changes.distinct).map {
            "etcdcluster/\(link.cluster): \($0)"
        }
    }

    private func send(_ request: NodeSyncRequest, of link: NodeLink, with client: APIClient) async throws
        -> NodeSyncAnswer
    {
        do {
            var decoding: Decoding = .ignoringUnknownFields
            let document: Value = try await client.json("POST", NodeRight.path + "/sync", body: request.encoded)
            guard let answer = NodeSyncAnswer.decode(document, &decoding) else {
                throw CommandFailure(
                    "the answer of the controller has an unknown format; upgrade lodestone on this node")
            }
            return answer
        } catch APIError.refused(let status) where [401, 403].contains(status.code) {
            let invite: ShellCommand = ObjectMeta(name: "", namespace: link.namespace).command(
                "node invite \(link.cluster) \(request.node.node)")
            throw CommandFailure(
                "etcdcluster/\(link.cluster): the controller rejects the token of this node; run \(invite) as an administrator, "
                    + "or delete \(link.path) to end the syncs (\(status.message))")
        }
    }

    /// The URLs at which the controller answers; a restored one often runs on another node of the cluster.
    private func find(_ link: NodeLink, _ request: NodeSyncRequest, searches: Bool, on engine: HTTPEngine) async throws
        -> [String]
    {
        let route: ControllerRoute = link.controller
        func ask(_ urls: [String]) async throws {
            _ = try await route.client(at: urls, on: engine, in: session).waiting(upTo: .seconds(5)).text("/livez")
        }
        do {
            try await ask(route.servers)
            return route.servers
        } catch  where searches && !Task.isCancelled {
            if route.isPortable, route.servers.count == 1 {
                let members: [EtcdMember] = await presentMembers(request, on: engine) ?? link.members
                for url in (members.flatMap(\.peerURLs) + ["https://127.0.0.1"]).compactMap(route.url).distinct
                where !route.servers.contains(url) {
                    if (try? await ask([url])) != nil { return [url] }
                }
            }
            throw CommandFailure(
                "\(error)\nif the controller has another address, run \"lodestone node sync --server URL\"",
                code: .unreachable)
        }
    }

    private func presentMembers(_ request: NodeSyncRequest, on engine: HTTPEngine) async -> [EtcdMember]? {
        let texts: [String: String] = request.certificates
        let tls: TLSOptions = TLSOptions(
            certificateAuthority: texts["ca.crt"], clientCertificate: texts["tls.crt"], clientKey: texts["tls.key"])
        return await Self.members(of: ClusterTarget(endpoints: request.node.clientURLs, tls: tls), on: engine)
    }

    /// The member list of the first endpoint that answers.
    static func members(of target: ClusterTarget, on engine: HTTPEngine) async -> [EtcdMember]? {
        let finder: MemberFinder = MemberFinder(engine: engine)
        for url in target.endpoints {
            if let list = try? await finder.client(for: url, of: target).memberList(
                linearizable: false, timeout: .seconds(3))
            {
                return list.members
            }
        }
        return nil
    }

    private func sendPrograms(of etcd: NodeDescription, after answer: NodeSyncAnswer, with client: APIClient)
        async throws -> [String]
    {
        let version: String = answer.drillVersion
        guard let directory = etcd.dataDirectory,
            ImportPlan.drillObstacle(version: version, installed: answer.installedVersions) != nil
        else { return [] }
        do {
            let archive: [UInt8] = try NodeRelease(serving: directory).archive(version: version)
            _ = try await EtcdAddCommand.send(
                archive, checksum: Hex.encode(SHA256.hash(archive)), with: client.waiting(upTo: .seconds(600)),
                below: NodeRight.path + "/archives")
            return ["etcd \(version) of this machine added for trial restores"]
        } catch  where !Task.isCancelled {
            try session.warnOnce("trial restores cannot use the etcd of this machine: \(error)")
            return []
        }
    }
}
