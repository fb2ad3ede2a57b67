import Inspectors
package import Model

/// The etcd versions that all members of a cluster get one after the other, up to the wanted one.
///
/// etcd supports members of two neighbouring minor versions in one cluster, so a change takes one minor version at a
/// time.
package struct UpgradePath: Equatable {
    /// The versions; the last one is the wanted one.
    package let steps: [EtcdVersion]

    package init(steps: [EtcdVersion]) { self.steps = steps }

    /// Finds the way from the members' versions to the wanted one.
    ///
    /// - Parameters:
    ///   - members: The versions with which the members run.
    ///   - target: The wanted version.
    ///   - installed: The installed versions.
    /// - Throws: `ChangeRefusal` if there is no way, with what would be possible.
    package init(from members: [EtcdVersion], to target: EtcdVersion, installed: [EtcdVersion]) throws(ChangeRefusal) {
        guard var present = members.min() else {
            steps = [target]
            return
        }
        // While one member still has the former minor version, the others can return to it.
        if case .none(let why) = VersionReturn.of(from: present, to: target) {
            throw ChangeRefusal(reason: "DowngradeRefused", description: why)
        }
        if let latest = members.max(), latest.major == target.major, latest.minor > target.minor + 1 {
            throw ChangeRefusal(
                reason: "DowngradeRefused",
                description: "etcd \(target) cannot run beside etcd \(latest), which a member runs; first give all "
                    + "members etcd \(present)")
        }
        guard present.major == target.major else {
            throw ChangeRefusal(
                reason: "VersionUnknown", description: "no way from etcd \(present) to etcd \(target) is known")
        }
        func newest(of line: EtcdVersion, from least: EtcdVersion) throws(ChangeRefusal) -> EtcdVersion {
            if let found = installed.filter({ $0.line == line.line && $0 >= least }).max() { return found }
            let advice = ReleaseLine.of(line).map { "install etcd \($0.newest)" } ?? "install a release of it"
            throw ChangeRefusal(
                reason: "VersionMissing",
                description: "the way from etcd \(present) to \(target) leads over etcd \(least) or a later release of "
                    + "\(line.line), and none is installed; \(advice)")
        }
        var steps: [EtcdVersion] = []
        while present.minor < target.minor {
            if let least = ReleaseLine.of(present)?.leastForNext, present < least {
                present = try newest(of: present, from: least)
                steps.append(present)
            }
            let next = EtcdVersion(present.major, present.minor + 1, 0)
            guard next.minor < target.minor else { break }
            present = try newest(of: next, from: ReleaseLine.of(next)?.leastForNext ?? next)
            steps.append(present)
        }
        guard installed.contains(target) else {
            let known = Set(installed).sorted().map(\.description).joined(separator: ", ")
            throw ChangeRefusal(
                reason: "VersionMissing",
                description: "etcd \(target) is not installed; installed versions: \(known.isEmpty ? "none" : known)")
        }
        self.steps = steps + [target]
    }
}

extension EtcdVersion {
    /// Whether the next version would misread the raft log that this one has written since its last raft snapshot.
    ///
    /// etcd 3.6 applies that log again: it ends at a write of the API v2, and makes former learners learners again.
    /// etcd 3.7 panics at the requests of the API v2 with which 3.5 announces its members. They stay in the log until
    /// 3.6 has applied `--snapshot-count` entries, which an idle cluster never does.
    package func needsRaftSnapshot(before next: EtcdVersion) -> Bool {
        major == 3 && next.major == 3 && [5, 6].contains(minor) && next.minor == minor + 1
    }
}
