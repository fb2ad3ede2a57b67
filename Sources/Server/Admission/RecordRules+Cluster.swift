import Archive
import Inspectors
package import Model
import Hosts
import Plans

extension RecordRules {
    package static func problems(ofCluster new: EtcdCluster, replacing old: EtcdCluster?) -> [FieldProblem] {
        var problems = new.spec.args.keys.sorted().compactMap { flag in
            MemberSpec.reservation(of: flag).map { reason in
                FieldProblem(FieldPath("spec.args").appending(flag), .forbidden, "cannot be set, because \(reason)")
            }
        }
        problems += CheckCatalogue.problems(
            new.spec.inspections.checkup.checks, at: "spec.inspections.checkup.checks")
        problems += AcceptableCodes.problems(of: new.spec.acceptedFindings, at: "spec.acceptedFindings")
        for case (let field, let line?) in schedules(of: new) {
            do throws(ScheduleError) {
                _ = try CronLine(line)
            } catch {
                problems.append(FieldProblem(field, .invalid, error.description))
            }
        }
        for (field, storage) in new.spec.backup?.storages ?? [] {
            guard let path = storage.path, !path.hasPrefix("/") else { continue }
            problems.append(FieldProblem(field.appending("path"), .invalid, "\"\(path)\" must be an absolute path"))
        }
        if let path = new.spec.restore?.storage?.path, !path.hasPrefix("/") {
            problems.append(FieldProblem("spec.restore.storage.path", .invalid, "\"\(path)\" must be an absolute path"))
        }
        if let problem = problem(ofRequestIn: new, replacing: old) { problems.append(problem) }
        // Reports leave such a cluster out, it ignores a cordon, and all other trial restores wait for it.
        if new.isDrill, old?.isDrill != true {
            problems.append(
                FieldProblem(
                    FieldPath("metadata.labels").appending(EtcdCluster.drillKey), .forbidden,
                    "marks the controller's trial restores; remove it, or run `lodestone backup drill CLUSTER`"))
        }
        guard let old else { return problems }
        var restore = new.spec.restore
        // The list accepts differences from the source, also later. A manifest need not repeat what a command has set.
        restore?.without = old.spec.restore?.without ?? []
        restore?.inherit = old.spec.restore?.inherit
        if restore != old.spec.restore {
            problems.append(
                FieldProblem(
                    "spec.restore", .forbidden,
                    "cannot change after the cluster was created; restore into a new EtcdCluster"))
        }
        if new.spec.provider != old.spec.provider {
            problems.append(
                FieldProblem(
                    "spec.provider", .forbidden,
                    "cannot change from \(old.spec.provider.rawValue) to \(new.spec.provider.rawValue); create a new "
                        + "record"))
            return problems
        }
        guard new.spec.provider == .local else { return problems }
        return problems + changes(from: old, to: new)
    }

    /// The problems of changes that the members of a Local cluster cannot follow.
    private static func changes(from old: EtcdCluster, to new: EtcdCluster) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        let present = EtcdVersion(old.status.version) ?? old.spec.version.flatMap { EtcdVersion($0) }
        if new.spec.version != old.spec.version, let wanted = new.spec.version.flatMap({ EtcdVersion($0) }),
            let present,
            (wanted.major, wanted.minor) < (present.major, present.minor),
            // etcd converts its data only while the cluster serves.
            old.status.clusterID.isEmpty || VersionReturn.of(from: present, to: wanted) != .downgrade
        {
            // Each downgrade takes one minor version.
            let first = VersionReturn.lineBelow(present)?.leastForNext
            let way = first.flatMap { first in
                wanted < first ? "a downgrade needs \(first) or a later release of \(first.line); " : nil
            }
            let (name, line) = (old.metadata.name, "\(wanted.major)-\(wanted.minor)")
            // A cluster with users cannot be frozen.
            let freeze = old.spec.auth == nil ? [] : ["--freeze", "None"]
            let command = old.metadata.command(
                "migrate \(name) \(name)-v\(line) --method Copy --pad-revisions --etcd-version \(wanted) \(freeze)")
            problems.append(
                FieldProblem(
                    "spec.version", .forbidden,
                    "etcd \(wanted) cannot read the data of etcd \(present); "
                        + (way ?? "")
                        + "to copy the data to a new cluster, run \(command)"))
        } else if let objection = Downgrade(new, replacing: old)?.objection {
            problems.append(FieldProblem("spec.version", .forbidden, objection))
        }
        var next = new
        next.status = old.status
        let quota = next.appliedSpec.storage.quota ?? .gibibytes(2)
        let largest = old.status.members.compactMap(\.dbSize).max() ?? ByteCount(0)
        if next.appliedSpec.storage.quota != old.appliedSpec.storage.quota, quota <= largest {
            problems.append(
                FieldProblem(
                    "spec.storage.quota", .invalid,
                    "\(quota) is not more than the present database size of \(largest.rounded); the cluster would reject "
                        + "all writes"
                        + (old.autopilotSettings.quota.map {
                            "; the autopilot has raised it to \($0), so give that value"
                        } ?? "")))
        }
        return problems
    }

    private static func schedules(of cluster: EtcdCluster) -> [(FieldPath, String?)] {
        let windows = (cluster.spec.maintenance?.windows ?? []).enumerated().map { index, window in
            (FieldPath("spec.maintenance.windows").appending(index).appending("schedule"), Optional(window.schedule))
        }
        return [
            ("spec.backup.schedule", cluster.spec.backup?.schedule),
            ("spec.backup.drill.schedule", cluster.spec.backup?.drill?.schedule),
        ] + windows
    }

    /// Warnings about settings that are allowed but rarely intended.
    static func warnings(of cluster: EtcdCluster, at now: Timestamp = .now) -> [String] {
        let spec = cluster.spec
        var warnings: [String] = []
        for acceptance in spec.acceptedFindings where acceptance.end.map({ $0 <= now }) ?? false {
            warnings.append(
                "spec.acceptedFindings: \(acceptance.code.rawValue) was accepted only until \(acceptance.until); "
                    + "remove the entry, or set a later date")
        }
        for case (let field, let text?) in schedules(of: cluster) {
            guard let line = try? CronLine(text) else { continue }  // Such a record is rejected.
            if line.next(after: now) == nil {
                warnings.append("\(field): \"\(text)\" never occurs, because the selected months have no such day")
            } else if let meant = line.withoutBurst {
                warnings.append(
                    "\(field): \"\(text)\" occurs every minute of the selected hours; for once in these hours, use "
                        + "\"\(meant)\"; next: \(line.times(after: now, count: 3))")
            }
        }
        for (field, storage) in spec.backup?.storages ?? [] {
            guard let s3 = storage.s3, !s3.pathStyle, s3.bucket.contains("."), s3.endpoint.hasPrefix("https:") else {
                continue
            }
            warnings.append(
                "\(field).s3.pathStyle: the certificates of most servers, also Amazon's, are not valid for "
                    + "the host name of a bucket with dots (\(s3.bucket)); set pathStyle: true")
        }
        if let lock = spec.backup?.storage.s3?.lock, let interval = spec.backup?.interval, lock.duration <= interval {
            warnings.append(
                "spec.backup.storage.s3.lock.duration: the lock of each backup ends before the next backup is made; use "
                    + "more than \(interval.goText)")
        }
        var kept = cluster
        kept.spec.autopilot = ClusterAutopilot()
        if spec.autopilot == nil, case let own = kept.autopilotSettings, own != AutopilotSettings() {
            warnings.append(
                "spec.autopilot: without it, the members lose its values \(own.encoded.json); to keep them, write them "
                    + "into the spec, or set spec.autopilot.mode to Off")
        }
        if spec.size == 1 {
            warnings.append("spec.size: a cluster with 1 member does not serve while that member is down")
        }
        // https://etcd.io/docs/v3.5/op-guide/data_corruption: after a crash under load, members can hold different
        // data.
        if let version = spec.version, ["3.5.0", "3.5.1", "3.5.2"].contains(version) {
            warnings.append(
                "spec.version: members of etcd \(version) can hold different data after a crash; use 3.5.3 or later")
        }
        if spec.deletionPolicy == .delete {
            warnings.append("spec.deletionPolicy: the data is deleted together with the record, without quarantine")
        }
        if spec.tls?.insecureSkipVerify ?? false {
            warnings.append("spec.tls.insecureSkipVerify: an attacker on the network can read and change all data")
        }
        return warnings
    }
}
