import Model
import Testing

@testable import Admission
@testable import Controller

/// Every field of every kind is classified: it can name something outside its namespace, or it cannot.
struct ReachFieldsTests {
    /// The fields that name nothing outside the namespace, by kind; each line has a parent and some of its fields.
    ///
    /// References are looked up in the record's namespace. In every bucket and under every prefix, the keys of backups
    /// continue with that namespace. Machines serve all namespaces, and a pool lists its own (`PoolRules`). The controller
    /// never follows the fields of an Event.
    private static let inside: [String: String] = [
        "EtcdCluster": """
        spec: provider version size repair holdLimit hibernated paused deletionPolicy deletionProtection rehearseUpgrades
        spec: downgradeFrom bootstrap tls.enabled restore.storage.s3.lock.enabled
        spec.backup: enabled copiedKey encryption.enabled log.enabled drill.enabled nodeFiles.enabled
        spec.backup: storage.s3.lock.enabled copies[].enabled copies[].storage.s3.lock.enabled
        spec.endpointMap[]: advertised
        spec.acceptedFindings[]: code reason until
        spec.tls: automatic secretRef.name serverName insecureSkipVerify
        spec.auth: secretRef.name enabled users[].name users[].secretRef.name users[].roles[] roles[].name
        spec.auth: roles[].permissions[].access roles[].permissions[].key roles[].permissions[].prefix
        spec.storage: quota medium acceptDataLoss
        spec.resources: cpu memory
        spec.tuning: batchInterval batchLimit compactionBatchLimit compactionPause freelist heartbeatInterval
        spec.tuning: electionTimeout
        spec.placement: hostSelector pool replaceAfter
        spec.learners: count hostSelector pool maxLag backups
        spec.restore: migrationRef.name backupRef.name snapshot.name snapshot.size snapshot.sha256 storage.type
        spec.restore: cluster.name cluster.incarnation backup latest revision time revisionBump inherit without[]
        spec.restore: encryption.secretRef.name
        spec.restore.storage: s3.lock.mode s3.lock.duration s3.appendOnly rclone.remote rclone.path
        spec.restore.storage.s3: bucket prefix region pathStyle credentialsSecretRef.name caSecretRef.name
        spec.restore.storage.s3: allowInsecure
        spec.backup: interval schedule jitter storage.type compression encryption.secretRef.name nodeFiles.secretRef.name
        spec.backup: retention.keepLast retention.hourly retention.daily retention.weekly retention.monthly
        spec.backup: retention.yearly log.interval log.retention drill.interval drill.schedule drill.suspend suspend
        spec.backup.storage: s3.lock.mode s3.lock.duration s3.appendOnly rclone.remote rclone.path
        spec.backup.storage.s3: bucket prefix region pathStyle credentialsSecretRef.name caSecretRef.name
        spec.backup.storage.s3: allowInsecure
        spec.backup.copies[]: name retention storage.type storage.rclone.remote storage.rclone.path
        spec.backup.copies[].storage.s3: bucket prefix region pathStyle credentialsSecretRef.name caSecretRef.name
        spec.backup.copies[].storage.s3: allowInsecure lock.mode lock.duration appendOnly
        spec.inspections: health.enabled health.interval health.timeout health.thresholds.slowProbe
        spec.inspections: health.thresholds.lag health.thresholds.quotaPercent consistency.enabled
        spec.inspections: consistency.interval consistency.timeout consistency.thresholds.slowProbe
        spec.inspections: consistency.thresholds.lag consistency.thresholds.quotaPercent checkup.enabled
        spec.inspections: checkup.interval checkup.timeout checkup.checks[].enabled checkup.checks[].limits
        spec.autopilot: mode maxQuota minMemory maxMemory minCPU maxCPU coolDown
        spec.maintenance: windows[].schedule windows[].duration defragmentation.freePercent
        spec.maintenance: defragmentation.freeSize compaction.keep compaction.emergencyPercent
        """,
        "EtcdInspection": """
        spec: clusterRef.name type interval timeout historyLimit suspend
        spec.thresholds: slowProbe lag quotaPercent
        spec.checks[]: enabled limits
        """,
        "EtcdBackup": """
        spec: clusterRef.name compression deletionPolicy
        spec.storage: type
        spec.storage: s3.lock.mode s3.lock.duration s3.appendOnly rclone.remote rclone.path
        spec.storage.s3: bucket prefix region pathStyle credentialsSecretRef.name caSecretRef.name allowInsecure
        spec: encryption.secretRef.name encryption.enabled storage.s3.lock.enabled
        """,
        "EtcdMigration": """
        spec: sourceRef.name destinationRef.name method hiddenPaths[] conflictPolicy padRevisions rollbackWindow
        spec: wayBack acceptedRisks reverses.name
        spec: failoverRevisionBump failoverLosesWrites goal paused
        spec.destination: version size quota authSecretRef.name pool without[]
        spec.selection[]: prefix rewriteTo
        spec.cutover: mode approved maxLag maxPause freeze source
        spec.verification: interval kubernetesPrefix accept[]
        """,
        "EtcdGateway": """
        spec: clusterRef.name replicas routing hold.maxWait hold.maxBytes advertisedURLs[] deletionProtection
        spec.analysis: prefixDepth slow large coldAfter
        spec.analysis.growth: factor requestsPerSecond bytesPerSecond learnFor
        spec.resources: cpu memory
        spec.placement: hostSelector pool replaceAfter
        spec.tls: secretRef.name hosts[] clientCASecretRef.name users[] clientSecretRefs[].name
        """,
        "EtcdTrafficPolicy": """
        spec: gatewayRef.name mode exempt[] classes[] rules[]
        """,
        // Each write of a rollout is checked as one of its author.
        "EtcdRollout": """
        spec: selector namespaces[] change.downgrade change.version change.patch approved[] skip[] acceptedStop paused aborted revert
        spec.waves[]: name selector percent atOnce soak approval windows[].schedule windows[].duration
        spec.stopWhen: lasting ignoredFindings[] slowerPercent slowerBy failedPercent fewerWritesPercent
        """,
        "Secret": """
        : data stringData type immutable
        """,
        "Event": """
        involvedObject: kind namespace name uid apiVersion resourceVersion fieldPath
        : reason message firstTimestamp lastTimestamp count type reportingComponent reportingInstance eventTime
        : action
        source: component host
        related: kind namespace name uid apiVersion resourceVersion fieldPath
        series: count lastObservedTime
        """,
        "metadata": """
        metadata: name generateName namespace uid resourceVersion generation creationTimestamp deletionTimestamp
        metadata: labels finalizers[] managedFields[]
        """,
    ]

    private static func paths(_ lines: String?) -> [String] {
        (lines ?? "").split(separator: "\n").flatMap { line in
            let parent = line.prefix { $0 != ":" }
            return line.dropFirst(parent.count + 1).split(separator: " ").map {
                parent.isEmpty ? String($0) : "\(parent).\($0)"
            }
        }
    }

    /// The fields of a schema, down to those that are listed or have no fields of their own.
    private static func fields(of schema: Schema, at path: String, listed: Set<String>) -> [String] {
        if listed.contains(path) { return [path] }
        switch schema.shape {
        case .object(let properties):
            return properties.flatMap {
                fields(of: $0.schema, at: path.isEmpty ? $0.name : "\(path).\($0.name)", listed: listed)
            }
        case .array(let element): return fields(of: element, at: path + "[]", listed: listed)
        case .map(let element):
            guard case .object = element.shape else { return [path] }
            return fields(of: element, at: path + "[]", listed: listed)
        default: return [path]
        }
    }

    // A kind without a namespace can be written only with rights in all namespaces.
    @Test("Each field is classified once", arguments: RegisteredKind.all.map(\.kind).filter(\.isNamespaced).map(\.name))
    func classified(name: String) throws {
        let registered = try #require(RegisteredKind.named(name))
        let kind = registered.kind
        var listed = Self.paths(Self.inside[name]) + Self.paths(Self.inside["metadata"])
        listed += Array(ReachFields.metadata.keys) + Array((ReachFields.byKind[kind] ?? [:]).keys)
        if ReachFields.changedStatus(["status": ["message": "new"]], replacing: [:], of: kind) != nil {
            listed.append("status")
        }
        let found = Set(Self.fields(of: registered.schema, at: "", listed: Set(listed))).subtracting([
            "apiVersion", "kind",
        ])
        #expect(found.subtracting(listed).sorted() == [], "add these fields to ReachFields, or to the list above")
        #expect(Set(listed).subtracting(found).sorted() == [], "these fields do not exist")
        #expect(Set(listed).count == listed.count)
    }
}
