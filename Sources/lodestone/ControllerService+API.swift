import API
import Admission
import Build
import Controller
import ControllerRuntime
import EtcdStore
import Inspectors
import KeyRestore
import Model
import Hosts
import Services
import Store
import Synchronization
import System
import Telemetry
import Transport
import Trends

extension ControllerService {
    /// Creates the API server, which serves at once.
    func api(
        _ basis: Basis, _ current: CurrentServices, _ watch: ControllerWatch?, _ audit: AuditLog?,
        _ machines: HostAccess,
        _ credentials: APICredentials
    ) throws -> APIServer {
        let store = basis.store
        var listener = HTTPServerOptions()
        listener.address = command.listen.host
        listener.port = command.listen.port
        var options = APIServer.Options(
            listener: listener, tokens: BearerTokens([(token: credentials.adminToken, user: "admin")]))
        try command.access.apply(to: &options, credentials)
        options.audit = audit
        options.programVersion = Version.current
        options.programCommit = Version.commit
        options.findings = {
            let all: [[Finding]?] = [
                basis.selfWatch.findings, watch?.findings, current.findings, audit?.findings, basis.held.findings,
                basis.selfBackup?.findings,
            ]
            return all.flatMap { $0 ?? [] }
        }
        options.selfBackup = {
            guard basis.election?.isLeading ?? true else { return current.backupOfLeader.aged(to: .now) }
            return basis.selfBackup?.report ?? SelfBackupReport(.off)
        }
        options.recordsAge = { store.standing.map(\.age) ?? .zero }
        options.eventsWritten = { await current.services.events.waitUntilWritten() }
        options.controllers = ControllerList(
            watch?.roster, name: (try? command.records.controllerName()) ?? LocalHost.localName
        ) { basis.ownURL.text }
        options.etcdVersions = { await current.uploads.installedVersions() }
        options.archives.checksums = { try basis.releases.checksums() }
        options.archives.piece = { try await basis.releases.piece(of: $0, from: $1) }
        options.archives.receive = { try await basis.releases.receive($0, at: $1, of: $2) }
        options.archives.add = { try await basis.releases.add($0) }
        options.deletedClusters = { await current.deleted.all(in: $0) }
        options.snapshots = SnapshotReceiver { piece in
            if let refusal = await current.refusal(of: basis.election) { return .failed(refusal) }
            return await current.uploads.take(piece.bytes, at: piece.offset, for: piece.name, in: piece.namespace)
        }
        options.states = ClusterStates { (query, isPlanOnly) throws(KeyReadingError) in
            try await current.services.states.open(query, isPlanOnly: isPlanOnly)
        }
        if let election = basis.election {
            let spools = MigrationSpools(in: basis.spoolDirectory)
            // A leader is writing its changes, and only a leader asks.
            options.recordedChanges = RecordedChanges { election.isLeading ? [] : try await spools.piece($0) }
        }
        options.logs = MemberLogs { await current.logs.answer($0) }
        options.pages = MemberPages { await current.services.pages.answer($0) }
        options.traffic = TrafficSource { try await current.services.traffic.traffic(of: $0, in: $1) }
        options.retention = RetentionSource { try await current.services.retention.report(on: $0, in: $1, by: $2) }
        options.protection = try ProtectionSource(self, basis, ownBackup: options.selfBackup)
        options.protection.isKubernetes = { await current.services.kubernetesProbe.hasKeys(in: $0) }
        options.protection.syncNode = {
            try await current.services.nodeSyncer(writingTo: store).sync($0, by: $1, token: $2, versions: $3)
        }
        options.trends = TrendSource { await current.services.trends.read($0, $1, isOwn: $2) }
        options.keys = ClusterKeys { query throws(KeyReadingError) in
            try await current.keys.page(query)
        } value: { query throws(KeyReadingError) in
            try await current.keys.value(query)
        }
        options.keys.changes = { query throws(KeyReadingError) in try await current.keys.past.changes(query) }
        options.restores = KeyRestores { order throws(KeyReadingError) in
            try await current.restorer.answer(
                order.request, in: KeyQuery(of: order.cluster, in: order.namespace), for: order.user)
        } read: { order, limit throws(KeyReadingError) in
            let found = try await current.restorer.selection(
                of: order.request, at: order.request.point, in: KeyQuery(of: order.cluster, in: order.namespace),
                limit: limit)
            return (found.source, found.keys)
        }
        options.hosts = HostAdmission(machines)
        options.admission = Self.admission(RecordAdmission(store: store) { current.services.installedEtcd }, current)
        options.admission.reach = { [reach = current.services.reach] new, old, kind, isStatus, mayWrite in
            await reach.admit(new, replacing: old, of: kind, isStatus: isStatus, mayWrite: mayWrite)
        }
        options.admission.preview = { record throws(StoreError) in
            record.id.kind == EtcdRollout.kind ? try await current.services.makeWaveReader().preview(record) : record
        }
        // Clients that wait for readiness then read the kubeconfig, so it must exist before the controller is ready.
        let isKubeconfigWritten = Mutex(false)
        options.readiness = [
            ReadinessCheck("kubeconfig") {
                isKubeconfigWritten.withLock(\.self) ? nil : "the kubeconfig is not written yet"
            },
            ReadinessCheck("etcd") {
                if watch?.isFull ?? false { return "the etcd with the records has reached its quota" }
                guard let lag = ControllerWatch.lag(of: store) else { return nil }
                let age = store.standing?.age.map { "\($0.components.seconds) s old" } ?? "of unknown age"
                return "the records are \(age): \(lag)"
            },
            // Users need the API of the only controller to read the report that names the problem.
            ReadinessCheck("writes", isAdvisory: true) {
                basis.selfWatch.findings.first(where: \.code.stopsStoring)?.message
            },
            ReadinessCheck("store") {
                do {
                    _ = try await store.figures()
                    return nil
                } catch {
                    return "\(error)"
                }
            },
        ]
        let server = try APIServer(options, store: store, metrics: basis.metrics, logger: logger)
        basis.authors.connect(to: server)
        try credentials.writeKubeconfig(url: server.url, certificate: options.listener.tls?.certificatePEM)
        isKubeconfigWritten.withLock { $0 = true }
        let name = command.access.serverNames.first.map { $0.contains(":") ? "[\($0)]" : $0 }
        let url = name.map { "https://\($0):\(command.listen.port)" } ?? server.url
        basis.ownURL.text = url
        basis.election?.announce(url)
        logger.info("The API serves", ["url": .text(server.url), "kubeconfig": .text(credentials.kubeconfigPath)])
        return server
    }

    private static func admission(_ rules: RecordAdmission, _ current: CurrentServices) -> Admission {
        var admission = Admission { new, old, kind in await rules.problems(new, replacing: old, of: kind) }
        admission.condition = { new, old, kind in rules.condition(new, replacing: old, of: kind) }
        admission.warnings = { new, kind in await rules.warnings(new, of: kind) }
        admission.effects = { new, old, kind in await rules.effects(new, replacing: old, of: kind) }
        admission.effectsOnClusters = { new, old, kind in await rules.effectsOnClusters(new, replacing: old, of: kind) }
        admission.consequences = { new, old, kind, isTrial in
            await rules.consequences(new, replacing: old, of: kind, isTrial: isTrial)
        }
        admission.creationWarnings = { new, kind in
            await CreationWarnings.warnings(new, of: kind) { namespace in
                let all: [String: [DeletedCluster]] = await ProposedSet.once("deleted clusters") {
                    // A machine that does not answer must not hold up the creation.
                    let found = try? await withTimeLimit(.seconds(2)) { await current.deleted.all(in: nil) }
                    return Dictionary(grouping: found ?? [], by: \.namespace)
                }
                return all[namespace] ?? []
            }
        }
        admission.predecessor = { new, kind in
            guard kind == EtcdCluster.kind,
                let uid = new[path: "metadata", "annotations", EtcdCluster.undeletionKey]?.string,
                let namespace = new[path: "metadata", "namespace"]?.string
            else { return .none }
            return await current.deleted.all(in: namespace).first { $0.uid == uid }?.predecessor
        }
        admission.removalWarnings = { record, kind in await rules.consequences(ofRemoving: record, of: kind) }
        admission.objection = { record, kind in
            if let objection = await rules.objection(toRemoving: record, of: kind) { return objection }
            return await current.services.retention.objection(toRemoving: record, of: kind)
        }
        return admission
    }
}

/// The API server as a component of the controller.
struct APIComponent: Component {
    let name = "API"
    let server: APIServer

    func run() async {
        await server.run()
    }
}
