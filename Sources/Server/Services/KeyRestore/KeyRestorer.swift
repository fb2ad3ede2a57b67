package import Archive
package import ControllerRuntime
package import Etcd
package import KeyRestore
import Kubernetes
package import Model
import Past
package import Store
import System

/// Plans restores of some keys and their undo, and carries out the plans that users confirm.
///
/// It keeps no state between the two requests: a confirmed plan is made again and must have the same digest. Every
/// write is guarded, so any controller may serve it, and a restore that was interrupted can simply be repeated.
package struct KeyRestorer: Sendable {
    /// The largest size of the selected keys in bytes, as `PastContent` counts it.
    private static let mostBytes: Int = 128 << 20

    /// What is restored: it answers with a plan for each revision of the cluster.
    private struct Subject {
        var report: KeyRestoreReport = KeyRestoreReport()
        var point: PastPoint
        var registry: String?
        /// What is done, for the event.
        var title: String
        var plan: (PresentKeyReader) async throws -> KeyWritePlan
    }

    private let store: RecordStore
    private let browser: KeyBrowser
    private let events: EventRecorder
    private let archive: @Sendable (EtcdCluster) async throws -> UndoArchive
    private let formerArchives: @Sendable (EtcdCluster) async -> [UndoArchive]
    private let turns: Limiter = Limiter(limit: 2, waiting: 2)

    /// Creates a restorer; `archive` opens the undo records of a cluster, and `formerArchives` those that a change
    /// of its storage may have left elsewhere.
    package init(
        store: RecordStore, browser: KeyBrowser, events: EventRecorder,
        archive: @escaping @Sendable (EtcdCluster) async throws -> UndoArchive,
        formerArchives: @escaping @Sendable (EtcdCluster) async -> [UndoArchive]
    ) {
        self.formerArchives = formerArchives
        (self.store, self.browser, self.events, self.archive) = (store, browser, events, archive)
    }

    /// Reads the selected keys and searches their dependents; without `cascade`, only the direct ones, for a note.
    ///
    /// `limit` is their largest size in bytes.
    package func selection(
        of request: KeyRestoreRequest, at point: PastPoint, in query: KeyQuery, limit: Int
    ) async throws(KeyReadingError) -> (source: PastSource, keys: [KeyValue], search: DependentSearch) {
        if let file = request.file {
            return (file.source, file.entries.map(\.stored), DependentSearch(from: [], registry: nil))
        }
        var content: PastContent = try await browser.past.content(
            of: request.ranges, in: query, at: point, limit: limit, where: request.selects)
        let deletions: [String] = await deletions(of: request.kubernetes, before: content, in: query)
        guard !content.keys.isEmpty else {
            let problem: String =
                "no key of EtcdCluster \"\(query.cluster)\" matches at revision \(content.source.revision) (\(request.selection))"
            let advice: [String] = deletions.isEmpty ? ["check the names, or choose an earlier time"] : deletions
            throw KeyReadingError(.notFound, ([problem] + content.source.warnings + advice).joined(separator: "; "))
        }
        content.source.warnings += deletions
        var (keys, search) = (content.keys, DependentSearch(from: content.keys, registry: request.kubernetes.registry))
        // A whole namespace contains the dependents of its objects.
        let isWhole = request.kubernetes.isGiven && request.kubernetes.kinds.isEmpty && request.kubernetes.names.isEmpty
        while !search.ranges.isEmpty, request.cascades || !isWhole {
            let room =
                limit - PastContent.size(of: keys.count, bytes: keys.reduce(0) { $0 + $1.key.count + $1.value.count })
            do throws(KeyReadingError) {
                let pass = search
                let found = try await browser.past.content(
                    of: pass.ranges, in: query, at: content.source.point,
                    limit: request.cascades ? max(room, 1) : Self.mostBytes, where: { pass.reads($0) },
                    keeping: { pass.kept(of: $0) })
                search.add(found.keys)
            } catch {
                // Dependents that are too large for a note must not prevent the restore.
                if request.cascades || error.reason != .invalid { throw error }
            }
            guard request.cascades else { break }
            keys = content.keys + search.found
        }
        return (content.source, keys, search)
    }

    /// Names an earlier state for each selected namespace that is gone.
    private func deletions(of selection: KubernetesSelection, before content: PastContent, in query: KeyQuery) async
        -> [String]
    {
        let search: NamespaceDeletion = NamespaceDeletion(query: query) { try await browser.past.value($0, at: $1) }
        var sentences: [String] = []
        for name in selection.namespaces.prefix(5) {
            var one: KubernetesSelection = selection
            one.namespaces = [name]
            guard !content.keys.contains(where: { one.contains($0.key) }) else { continue }
            for registry in selection.registry.map({ [$0] }) ?? KubernetesKeyParts.registries {
                guard let advice = await search.advice(for: name, below: registry, before: content.source) else {
                    continue
                }
                sentences.append(advice)
                break
            }
        }
        return sentences
    }

    /// Returns the plan for a request, and carries it out if the request confirms it.
    package func answer(_ request: KeyRestoreRequest, in query: KeyQuery, for user: String)
        async throws(KeyReadingError) -> KeyRestoreReport
    {
        let name: String = "\(query.namespace)/\(query.cluster)"
        guard await turns.wait(name) else {
            throw KeyReadingError(.busy, "too many restores of EtcdCluster \"\(query.cluster)\" are waiting")
        }
        defer { turns.release(name) }
        do {
            return try await answer(request, try await browser.cluster(query), for: user)
        } catch {
            throw KeyReadingError(error, query)
        }
    }

    private func answer(
        _ request: KeyRestoreRequest, _ cluster: EtcdCluster, for user: String
    ) async throws -> KeyRestoreReport {
        if let obstacle = RestoreObstacle.ofMode(cluster) { throw KeyReadingError(.conflict, obstacle) }
        let token = request.confirm.flatMap(PlanToken.init)
        guard token != nil || request.confirm == nil else {
            throw KeyReadingError(.invalid, "confirm: this is not the token of a plan")
        }
        let members = try await browser.members(of: cluster, named: cluster.displayName)
        let subject =
            if let id = request.undo {
                try await undo(token?.point.backup ?? id, request, cluster)
            } else {
                try await restore(request, at: token?.point ?? request.point, cluster)
            }
        let revision = try await revision(of: cluster, members)
        var plan = try await subject.plan(reader(of: cluster, members, at: revision))
        var report = subject.report
        report.obstacle = try await obstacle(to: plan, cluster, members) ?? ""
        if request.file != nil, report.obstacle.isEmpty, !plan.writes.isEmpty {
            report.obstacle = try await obstacleToUndo(of: cluster) ?? ""
        }
        guard let token else {
            report.token = PlanToken(revision: revision, digest: plan.digest, point: subject.point).description
            (report.entries, report.notes) = (plan.entries, plan.notes)
            return report
        }
        guard report.obstacle.isEmpty else { throw KeyReadingError(.conflict, report.obstacle) }
        var valid: Set<[UInt8]>?
        if plan.digest != token.digest {
            valid = Set(plan.writes.map(\.digest))
            plan = KeyWritePlan()
            plan = try await shownPlan(token, subject, reader(of: cluster, members, at: token.revision))
        }
        // A client that leaves must not stop the writes half-way.
        let (done, title, registry) = (report, subject.title, subject.registry)
        return try await Task { [plan, valid] in
            // An undo without overwriting replaces only what the backups have too.
            let isRecorded = request.undo == nil || request.overwrites
            var report = done
            let stamp = isRecorded ? (revision, registry) : nil
            try await write(plan, valid: valid, recordedAt: stamp, cluster, members, &report)
            await announce(report, title, cluster, by: user)
            return report
        }.value
    }

    // MARK: Plans

    private func restore(
        _ request: KeyRestoreRequest, at point: PastPoint, _ cluster: EtcdCluster
    ) async throws -> Subject {
        let query: KeyQuery = KeyQuery(of: cluster.metadata.name, in: cluster.metadata.namespace)
        let content = try await self.selection(of: request, at: point, in: query, limit: Self.mostBytes)
        let (source, selection) = (content.source, RestorePlanner(request, selected: content.keys))
        let origin: String = request.file.map { " from the \($0.title)" } ?? ""
        let title = "restored keys of revision \(source.revision)\(origin) (\(request.selection.prefix(400)))"
        var subject = Subject(point: source.point, registry: request.kubernetes.registry, title: title) { reader in
            var planner = selection
            let parents = planner.parents
            let missing = Set(parents).subtracting(try await reader.values(of: parents).map(\.key))
            if let file = request.file {
                planner.add(parents: file.parents.map(\.stored).filter { missing.contains($0.key) })
            } else if !missing.isEmpty {
                let ranges = missing.map { KeyRange.key($0) }
                planner.add(parents: try await browser.past.content(of: ranges, in: query, at: source.point).keys)
            }
            var plan = planner.plan(try await reader.read(for: planner))
            let noted: [[UInt8]] = request.file?.deleted.map(\.bytes) ?? content.search.keys
            let existing = Set(try await reader.values(of: noted, content: .keysOnly).map(\.key))
            plan.notes += request.file?.notes(existing: existing) ?? []
            plan.notes += content.search.notes(existing: existing, isRestored: request.cascades)
            return plan
        }
        (subject.report.source, subject.report.revision) = (source, source.revision)
        return subject
    }

    private func undo(_ wanted: String, _ request: KeyRestoreRequest, _ cluster: EtcdCluster) async throws -> Subject {
        let present = try await archive(cluster)
        var places = Dictionary(try await present.ids().map { ($0, present) }) { first, _ in first }
        // A former storage has only earlier records.
        if wanted == "latest" ? places.isEmpty : places[wanted] == nil {
            for former in await formerArchives(cluster) {
                for id in (try? await former.ids()) ?? [] where places[id] == nil { places[id] = former }
            }
        }
        let ids = places.keys.sorted()
        guard let id = wanted == "latest" ? ids.last : wanted, let bytes = try await places[id]?.read(id) else {
            let known = ids.isEmpty ? "it has none" : "the latest are \(ids.suffix(5).joined(separator: ", "))"
            throw KeyReadingError(
                .notFound,
                "EtcdCluster \"\(cluster.metadata.name)\" has no restore \"\(EtcdKey(Array(wanted.utf8)))\" to undo; "
                    + known)
        }
        guard let record = UndoRecord(bytes: bytes) else {
            throw KeyReadingError(.unavailable, "the undo record \(id) is damaged: its SHA-256 does not match")
        }
        guard record.clusterID == cluster.status.clusterID else {
            throw KeyReadingError(.conflict, "the restore \(id) wrote to another cluster, with ID \(record.clusterID)")
        }
        let planner = UndoPlanner(record, overwrites: request.overwrites)
        var subject = Subject(
            point: PastPoint(revision: record.revision, backup: id), registry: planner.registry,
            title: "undid the restore \(id)"
        ) { reader in planner.plan(try await reader.read(for: planner)) }
        (subject.report.undoes, subject.report.revision) = (id, record.revision)
        return subject
    }

    /// Makes the plan again at the revision at which the user saw it.
    private func shownPlan(_ token: PlanToken, _ subject: Subject, _ reader: PresentKeyReader) async throws
        -> KeyWritePlan
    {
        do {
            let plan = try await subject.plan(reader)
            if plan.digest == token.digest { return plan }
        } catch let error as EtcdError where [.compacted, .futureRevision].contains(error.code) {
            // The plan cannot be proven any more.
        }
        throw KeyReadingError(
            .conflict,
            "the keys have changed since the plan was shown, and nothing was written; run the restore again")
    }

    // MARK: The cluster

    /// Its limit leaves room for the undo of the largest restore, which reads related objects too.
    private func reader(of cluster: EtcdCluster, _ members: EtcdEndpoints, at revision: Int64) -> PresentKeyReader {
        var reader: PresentKeyReader = PresentKeyReader(members: members, revision: revision, limit: 2 * Self.mostBytes)
        reader.knownWalls = { [browser] in await browser.landmarks.knownWalls(of: cluster, members) }
        reader.walls = { [browser] in
            // A person needs these keys back, also from a cluster that sends no snapshot.
            (try? await browser.landmarks.walls(of: cluster, members)) ?? []
        }
        return reader
    }

    private func revision(of cluster: EtcdCluster, _ members: EtcdEndpoints) async throws -> Int64 {
        let header = try await members.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.key("health"), content: .countOnly)).header
        }
        guard cluster.status.knownClusterID == header.clusterID else {
            throw KeyReadingError(
                .conflict,
                "the cluster at the endpoints of EtcdCluster \"\(cluster.metadata.name)\" is not the one in its status; "
                    + "see \(cluster.metadata.command("report \(cluster.metadata.name)"))")
        }
        return header.revision
    }

    private func obstacle(to plan: KeyWritePlan, _ cluster: EtcdCluster, _ members: EtcdEndpoints) async throws
        -> String?
    {
        guard !plan.writes.isEmpty else { return nil }
        let client = members.preferred
        // A user of etcd may lack the right to ask. etcd then rejects the writes itself.
        let alarms = (try? await client.alarms(timeout: .seconds(5))) ?? []
        var space: RestoreObstacle.Space?
        if let status = try? await client.status(timeout: .seconds(5)) {
            var quota = status.databaseQuota
            if quota == nil { quota = try? await EtcdPages(client).quota(timeout: .seconds(5)) }
            space = (quota ?? cluster.appliedSpec.storage.quota?.bytes).map {
                RestoreObstacle.Space(size: status.databaseSize, inUse: status.databaseSizeInUse, quota: $0)
            }
        }
        let migrations = try await store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        let bytes = plan.writes.reduce(0) { $0 + $1.size }
        return RestoreObstacle.of(cluster, migrations: migrations, alarms: alarms, space: space, bytes: bytes)
    }

    /// The keys of a file need no backups, but their undo record is stored beside them.
    private func obstacleToUndo(of cluster: EtcdCluster) async throws -> String? {
        do {
            _ = try await archive(cluster)
            return nil
        } catch let error as KeyReadingError {
            return "the former values for an undo are stored beside the backups, but \(error.message)"
        }
    }

    // MARK: Writing

    /// Stores the undo record, then sends those writes of the shown plan that are `valid` now too; nil means all.
    private func write(
        _ plan: KeyWritePlan, valid: Set<[UInt8]>?, recordedAt stamp: (revision: Int64, registry: String?)?,
        _ cluster: EtcdCluster, _ members: EtcdEndpoints, _ report: inout KeyRestoreReport
    ) async throws {
        let places: [Int] = plan.writes.indices.filter { valid?.contains(plan.writes[$0].digest) ?? true }
        let writes: [KeyWritePlan.Write] = valid == nil ? plan.writes : places.map { plan.writes[$0] }
        let clusterID = cluster.status.clusterID
        var undo: (record: UndoRecord, archive: UndoArchive)?
        if let stamp, !writes.isEmpty {
            let record = UndoRecord(of: writes, at: stamp.revision, clusterID: clusterID, registry: stamp.registry)
            let time = Timestamp.now.text(fractionDigits: 3).filter(\.isNumber)
            report.undo = "\(time.prefix(8))-\(time.dropFirst(8).prefix(6))-\(time.suffix(3))"
            do {
                let archive = try await archive(cluster)
                try await archive.store(record.bytes, as: report.undo, isFinished: false, clusterID: clusterID)
                undo = (record, archive)
            } catch {
                throw KeyReadingError(.unavailable, "nothing was written, because no undo can be stored: \(error)")
            }
        }
        var writer = GuardedWriter(writes, to: members)
        await writer.run()
        let watch: RestoreWatch = RestoreWatch(of: writer.written(where: \.isWatched), registry: stamp?.registry)
        var watcher: RestoreWatcher = RestoreWatcher(watch: watch, members: members) { keys in
            try await reader(of: cluster, members, at: try await revision(of: cluster, members)).values(of: keys)
        }
        await watcher.run()
        if case (var record, let archive)? = undo {
            record.finish(writer.results)
            record.amend(by: watcher.attached)
            // Without the revisions, an undo recognizes the writes by their values and versions.
            try? await archive.store(record.bytes, as: report.undo, isFinished: true, clusterID: clusterID)
        }
        report.entries = plan.entries
        for index in plan.writes.indices { report.entries[index].outcome = .conflict }
        for (index, result) in zip(places, writer.results) { report.entries[index].outcome = result.outcome }
        if !writer.results.contains(where: { $0.outcome == .written || $0.outcome == .unknown }) { report.undo = "" }
        report.isApplied = true
        report.failure = ([writer.failure?.description].compactMap(\.self) + watcher.failures).joined(separator: "; ")
        report.notes += plan.notes
    }

    private func announce(_ report: KeyRestoreReport, _ title: String, _ cluster: EtcdCluster, by user: String) async {
        guard report.entries.contains(where: { $0.outcome != nil }) else { return }
        let undo = report.undo.isEmpty ? "" : "; the undo ID is \(report.undo)"
        let message = "\(user) \(title): \(report.outcome)\(undo)"
        if report.failure.isEmpty {
            events.normal(cluster, report.undoes.isEmpty ? "KeysRestored" : "KeyRestoreUndone", message)
        } else {
            events.warning(cluster, "KeyRestoreFailed", "\(message); \(report.failure)")
        }
        await events.flush()
    }
}
