package import Model

/// What users can do after a change of settings was stopped.
extension EtcdCluster {
    /// The versions with which the members are run.
    package var memberVersions: [EtcdVersion] {
        plannedMembers.compactMap { $0.settings.flatMap { EtcdVersion($0.version) } }
    }

    /// After a member got its former flags or quota back.
    package func adviceForSettings(of member: String, mayHaveOtherCause: Bool) -> String {
        let again: ShellCommand = metadata.command("upgrade \(metadata.name) --retry")
        return "\(member) has its former settings again, and no further member is changed. The change continues when "
            + "you correct the spec: \(metadata.command("edit ec \(metadata.name)"))"
            + (mayHaveOtherCause ? ". If the settings were not the cause, run \(again)" : "")
    }

    /// After a member got its former version back.
    package func adviceForReturn(of member: String) -> String {
        let rollout = status.rollout ?? ClusterRolloutStatus()
        let others = plannedMembers.filter { $0.settings?.version == rollout.next }.map(\.name)
        let state =
            others.isEmpty
            ? "\(member) runs etcd \(rollout.from) again, like all other members"
            : "\(member) runs etcd \(rollout.from) again; still with \(rollout.next): \(others.joined(separator: ", "))"
        let (back, again) = (upgrade(to: rollout.from), metadata.command("upgrade \(metadata.name) --retry"))
        return others.isEmpty
            ? "\(state). To keep this version, run \(back). To try again, run \(again)"
            : "\(state). To return to etcd \(rollout.from) on all members, run \(back). To try again, run \(again)"
    }

    /// After a rehearsal has failed, or could not be made.
    var adviceAfterRehearsal: String {
        let from: String = status.rollout?.from ?? ""
        return "All members still run etcd \(from). To keep this version, run \(upgrade(to: from)). To try again, run "
            + "\(metadata.command("upgrade \(metadata.name) --retry")). To upgrade without a rehearsal, remove "
            + "spec.rehearseUpgrades"
    }

    /// After the last member got worse with a new version that cannot be undone.
    package var adviceWithoutReturn: String {
        let rollout = status.rollout ?? ClusterRolloutStatus()
        if let from = EtcdVersion(rollout.from), let next = EtcdVersion(rollout.next),
            VersionReturn.of(from: next, to: from).exists
        {
            return "All members run etcd \(next). To return to etcd \(from), run \(upgrade(to: rollout.from))"
        }
        let start = "All members run etcd \(rollout.next), and etcd \(rollout.from) cannot read their data any more"
        guard !rollout.backup.isEmpty else { return start }
        let restore = metadata.command(
            "restore \(metadata.name)-restored --from-backup \(rollout.backup) --etcd-version \(rollout.from)")
        return "\(start). To create a cluster with the data from before the change, run \(restore)"
    }

    private func upgrade(to version: String) -> ShellCommand {
        metadata.command("upgrade \(metadata.name) --to \(version)")
    }
}

extension String {
    /// The text without a full stop at its end, as the start of a longer message.
    package var withoutFullStop: String { hasSuffix(".") ? String(dropLast()) : self }
}
