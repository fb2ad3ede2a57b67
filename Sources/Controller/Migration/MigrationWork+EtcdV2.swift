import Etcd
import Model
import Observers
import Replication
import Transport

extension MigrationWork {
    /// The replication of the source's v2 store to keys of the destination.
    func v2Replication(_ source: MigrationEnd, _ destination: MigrationEnd) throws -> EtcdV2Replication {
        var options = EtcdV2Replication.Options()
        options.hiddenPaths = migration.spec.hiddenPaths.map { EtcdV2Path($0) }
        options.conflictPolicy = migration.spec.conflictPolicy == .overwrite ? .overwrite : .refuse
        let rules = migration.spec.selection.map { (selection) -> EtcdV2Mapping.Rule in
            // A selection names a directory, with or without a trailing slash.
            let prefix = selection.rewriteTo ?? selection.prefix
            return EtcdV2Mapping.Rule(
                from: EtcdV2Path(selection.prefix), to: prefix.hasSuffix("/") ? prefix : "\(prefix)/")
        }
        return EtcdV2Replication(
            name: copyName, source: v2Client(source), destination: destination.endpoints,
            mapping: rules.isEmpty ? .everything : try EtcdV2Mapping(rules), options: options)
    }

    /// The current index of the v2 store, confirmed by a quorum.
    func v2Index(_ source: MigrationEnd) async throws -> Int64 {
        let client = v2Client(source)
        defer { client.close() }
        return Int64(clamping: try await client.index(isQuorum: true).index)
    }

    private func v2Client(_ source: MigrationEnd) -> EtcdV2Client {
        let endpoints = source.endpoints.clients.map(\.endpoint)
        return EtcdV2Client(
            engine: services.engine, endpoints[0], Array(endpoints.dropFirst()), credentials: source.target.credentials)
    }
}

extension MigrationProgress {
    /// The progress of the replication of a v2 store.
    init(_ progress: EtcdV2Progress) {
        isFollowing = progress.phase == .tail
        part = progress.keysTotal > 0 ? min(1, Double(progress.keysCopied) / Double(progress.keysTotal)) : 0
        applied = Int64(clamping: progress.applied)
        sourceRevision = Int64(clamping: progress.sourceIndex)
        lag = progress.lag
        failure = progress.waiting?.description
        hearsSource = failure == nil
        keys = progress.phase == .tail ? nil : Int64(progress.keysCopied)
    }
}

extension MigrationProof {
    /// The result of a comparison of the v2 store with the destination's keys.
    ///
    /// `isAtRest` means that all writers are stopped; if the store still changed, the comparison proves nothing.
    init(_ result: EtcdV2Comparison, isAtRest: Bool) {
        self.init()
        // If the store changed during the comparison, differences prove nothing.
        verdict =
            (isAtRest ? result.isProof : result.isEqual) ? .equal : result.sourceMoved ? .unknown : .different
        revision = Int64(clamping: result.index)
        keys = Int64(result.keys)
        differenceCount = Int64(result.differenceCount)
        differences = result.differences.prefix(100).map {
            MigrationDifference(
                code: $0.kind.rawValue, subject: String(decoding: $0.key, as: UTF8.self), message: $0.description)
        }
        let doubtful =
            result.doubtful > 0 ? "; \(result.doubtful) may contain bytes that the v2 API cannot show" : ""
        message =
            result.isEqual && result.sourceMoved && isAtRest
            ? "the v2 store changed although it should be frozen; stop its writers"
            : result.isEqual
                ? "\(result.keys) nodes are equal at index \(result.index) of the v2 store\(doubtful)"
                : "\(result.differenceCount) of \(result.keys) nodes differ at index \(result.index) of the v2 store: "
                    + (result.differences.first?.description ?? "")
    }
}
