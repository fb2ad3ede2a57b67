import Etcd
import KeyRestore
import Kubernetes
import Model
import Store
import Transport

/// Serves `POST .../etcdclusters/NAME/restore`, which plans and restores keys, and `.../manifests`.
///
/// Both answers name keys, so both also need the right to list keys.
struct KeyRestoreEndpoint: Sendable {
    /// The largest body without the keys of a file, in bytes; the audit log reads it before the user is known.
    private static let bodyLimit: Int = 256 << 10
    /// The largest size of the values from which manifests are made, in bytes.
    private static let manifestLimit: Int = 24 << 20

    let access: AccessControl
    let restores: KeyRestores

    /// The action whose right a restore needs.
    static func restoring(_ cluster: String, in namespace: String) -> AccessAttributes {
        AccessAttributes(.create, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "restore")
    }

    /// What the audit log says about a request to one of the two routes; nothing for other requests.
    ///
    /// It is called before and after the user is authorised. Only the second call reads a large body.
    static func auditFields(of request: HTTPServerRequest, isAuthorised: Bool) -> [(name: String, value: String)] {
        guard request.path.count == 8, ["restore", "manifests"].contains(request.path.last),
            isAuthorised == (request.body.count > bodyLimit), let body = try? body(of: request)
        else { return [] }
        let point = [body.time.map { "\($0)" }, body.revision.map { "revision \($0)" }, body.backup, body.file?.title]
        return [
            ("selection", body.selection), ("point", point.compactMap(\.self).joined(separator: ", ")),
            ("undo", body.undo ?? ""), ("overwrite", body.overwrites ? "true" : ""), ("confirm", body.confirm ?? ""),
        ]
    }

    /// Responds with a plan, or with the result of the plan that the request confirms.
    func restore(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, of requester: Requester,
        _ entry: inout AuditEntry
    ) async throws(APIStatus) -> HTTPServerResponse {
        let order = try order(request, cluster, in: namespace, of: requester)
        entry.isDryRun = order.request.confirm == nil
        if order.request.file != nil {
            // Backups have only values that the cluster once had, but a request can carry any value.
            let writing: AccessAttributes = AccessAttributes(
                .update, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "values")
            try access.require(writing, of: requester)
        }
        do throws(KeyReadingError) {
            var report: KeyRestoreReport = try await restores.answer(order)
            if report.isApplied { await note(&report, of: order, since: entry.time) }
            return KeyEndpoint.response(json: report.json(listing: "entries", \.entries))
        } catch {
            throw KeyEndpoint.refusal(error, of: cluster)
        }
    }

    /// Adds a restore to the history, without the names of keys, which need a right of their own.
    private func note(_ report: inout KeyRestoreReport, of order: KeyRestores.Order, since start: Timestamp) async {
        guard report.entries.contains(where: { [.written, .unknown].contains($0.outcome) }) else { return }
        let origin: String = order.request.file == nil ? "from revision \(report.revision)" : "from a file"
        let deed: String = report.undoes.isEmpty ? "restored keys \(origin)" : "undid the restore \(report.undoes)"
        var change: RecordedChange = RecordedChange(
            .performed, kind: EtcdCluster.kind.name, name: order.cluster, by: order.user, at: start,
            effects: ["\(deed): \(report.outcome)"])
        change.isDangerous = true
        let subject: JournalSubject = JournalSubject(namespace: order.namespace, name: order.cluster)
        do throws(StoreError) {
            try await access.store.record([JournalWrite(subject, .change(change))])
        } catch {
            report.notes.append("the history lacks this restore, because it could not be stored: \(error)")
        }
    }

    /// Responds with the selected objects as manifests; Secrets are left out unless the request reveals them.
    func manifests(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        // As for a single value, the right to reveal only adds to the right to read.
        try access.require(KeyEndpoint.reading(cluster, in: namespace), of: requester)
        let order = try order(request, cluster, in: namespace, of: requester)
        guard order.request.undo == nil else { throw APIStatus(.badRequest, "undo: an undo has no manifests") }
        let (source, keys): (PastSource, [KeyValue])
        do throws(KeyReadingError) {
            (source, keys) = try await restores.read(order, Self.manifestLimit)
        } catch {
            throw KeyEndpoint.refusal(error, of: cluster)
        }
        let isRevealed = request.isOn("reveal")
        let manifests = KeyManifests(of: keys, registry: order.request.kubernetes.registry) {
            !isRevealed && StoredValue($0.value, of: $0.key).isSecret
        }
        return KeyEndpoint.response([
            "source": source.encoded, "revision": .integer(source.revision), "objects": .array(manifests.objects),
            "omitted": manifests.omitted.encoded, "notes": manifests.notes.encoded,
        ])
    }

    private func order(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, of requester: Requester
    ) throws(APIStatus) -> KeyRestores.Order {
        guard request.method == "POST" else { throw .methodNotAllowed }
        try access.require(KeyEndpoint.listing(cluster, in: namespace), of: requester)
        let body = try Self.body(of: request)
        if let problem = body.problem { throw APIStatus(.badRequest, problem) }
        // Clients of Kubernetes expect that this parameter prevents every change.
        guard request.query("dryRun") == nil || body.confirm == nil else {
            throw APIStatus(.badRequest, "dryRun: leave out confirm instead")
        }
        return KeyRestores.Order(request: body, cluster: cluster, namespace: namespace, user: requester.user)
    }

    private static func body(of request: HTTPServerRequest) throws(APIStatus) -> KeyRestoreRequest {
        let document: Value? = try? Value(json: request.body)
        guard request.body.count <= bodyLimit || document?["file"]?["revision"] != nil else {
            throw APIStatus(.requestEntityTooLarge, "the request is longer than 256 KiB; use prefixes instead of keys")
        }
        guard let document else { throw APIStatus(.badRequest, "the body of the request is not JSON") }
        var decoding = Decoding()
        // An unknown field may be a misspelled restriction.
        guard let body = KeyRestoreRequest.decode(document, &decoding), decoding.problems.isEmpty else {
            throw APIStatus(.badRequest, decoding.problems.prefix(5).map { "\($0)" }.joined(separator: "; "))
        }
        return body
    }
}
