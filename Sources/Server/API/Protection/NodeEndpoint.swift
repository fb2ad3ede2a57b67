import Model
import Store
import System
import Transport

/// Serves the nodes of Imported clusters below `/node-links`; the token of a request names its cluster and its node.
struct NodeEndpoint: Sendable {
    enum Topic: Equatable {
        /// `GET` gives everyone the controller's authority, which a node compares with a fingerprint.
        case authority
        /// `POST` exchanges an invitation for a lasting token with the `digest` of the body.
        case joining
        case sync
        /// `PUT` and `POST` add the node's etcd, as for ``ReleaseArchives``.
        case archive(sha256: String)

        init(path: [String]) throws(APIStatus) {
            switch path {
            case ["authority"]: self = .authority
            case ["joining"]: self = .joining
            case ["sync"]: self = .sync
            case _ where path.count == 2 && path[0] == "archives": self = .archive(sha256: path[1])
            default: throw .unknownPath
            }
        }
    }

    let access: AccessControl
    let store: RecordStore
    let source: ProtectionSource
    let archives: ReleaseArchives
    /// The authority in PEM; empty without one.
    let authority: String
    let versions: @Sendable () async -> [String]

    /// Refuses all other routes to a node, also those that a binding gives to every user.
    static func confine(_ requester: Requester, to route: Route) throws(APIStatus) {
        if case .nodes = route { return }
        guard NodeRight(user: requester.user, groups: requester.groups) != nil else { return }
        throw APIStatus(.forbidden, "the token of a node can only sync that node")
    }

    func respond(_ request: HTTPServerRequest, _ topic: Topic, of requester: Requester?) async throws(APIStatus)
        -> HTTPServerResponse
    {
        if topic == .authority {
            guard ["GET", "HEAD"].contains(request.method) else { throw .methodNotAllowed }
            return .json(["authority": .string(authority)])
        }
        guard let requester, case .token(_, let token, _) = requester.credential,
            let right = NodeRight(user: requester.user, groups: requester.groups),
            right.isInvitation == (topic == .joining)
        else { throw APIStatus(.forbidden, "this needs the \(topic == .joining ? "invitation" : "token") of a node") }
        let cluster: EtcdCluster? = try await answering { () async throws(StoreError) in
            try await store.find(EtcdCluster.self, named: right.cluster, in: right.namespace)
        }
        guard cluster?.metadata.uid == right.uid, cluster?.spec.provider == .imported else {
            throw APIStatus(
                .forbidden, "EtcdCluster \"\(right.cluster)\" of this token was deleted; import the cluster again")
        }
        let takesPrograms: Bool =
            right.programs == .anywhere
            || right.programs == .onSameMachine && OwnAddress.includes(request.client.address)
        if case .archive(let sha256) = topic {
            guard takesPrograms, ["PUT", "POST"].contains(request.method) else {
                throw APIStatus(
                    .forbidden, "no administrator has asked for the programs of this node, with --take-etcd")
            }
            return try await archives.respond(request, sha256)
        }
        guard request.method == "POST" else { throw .methodNotAllowed }
        // A sync has all files of the node, which are 70 kB with the RSA keys of kubeadm.
        let body: Value = try topic == .joining ? RequestBody.question(request) : RequestBody.document(request)
        do {
            if topic == .joining { return .json(try await join(body, by: right, invitation: token), status: 201) }
            return .json(
                try await source.syncNode(body, right, token, takesPrograms ? try await usableVersions() : nil))
        } catch let error as StoreError {
            throw APIStatus(error)
        } catch {
            throw error as? APIStatus ?? APIStatus(.badRequest, "\(error)")
        }
    }

    private func join(_ body: Value, by invited: NodeRight, invitation: String) async throws -> Value {
        guard body["node"]?.string == invited.node, body["cluster"]?.string == invited.cluster else {
            throw APIStatus(.forbidden, "the invitation is for the member \(invited.node.inert) of \(invited.cluster)")
        }
        var right: NodeRight = invited
        right.isInvitation = false
        let token: AccessToken = try AccessToken(document: right.token(digest: body["digest"]?.string ?? "").document)
        let all: [AccessToken] = try await store.readable(AccessToken.self).objects
        guard !all.contains(where: { $0.spec.digest == token.spec.digest }),
            let own = all.first(where: { $0.metadata.name == invitation })
        else { throw APIStatus(.conflict, "the invitation or the new token was used before") }
        // Of two requests, only one deletes the invitation. The node's former tokens end too.
        for old in [own] + all.filter({ $0.spec.user == right.user && $0 != own }) {
            try await store.delete(old)
            await access.index.take(RecordID(of: old), from: store)
        }
        try await store.create(token)
        await access.index.take(RecordID(of: token), from: store)
        return ["namespace": .string(right.namespace), "token": .string(token.metadata.name)]
    }

    /// A restored controller has the records of releases, but not their archives.
    private func usableVersions() async throws -> [String] {
        let present: [String] = try archives.checksums()
        let lost: [String] = try await store.readable(EtcdRelease.self).objects.filter {
            !present.contains($0.spec.sha256)
        }.map(\.spec.version)
        return await versions().filter { !lost.contains($0) }
    }
}
