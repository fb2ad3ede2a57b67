import Inspectors
import Model

/// Adds etcd's own procedure for a downgrade, from 3.7 to 3.6 or from 3.6 to 3.5, to the change of the version.
///
/// After the comparison and the backup, the downgrade is enabled. All members then convert their data, and only after
/// that the first one restarts with the former version. From then on, that member keeps the cluster there, as during an
/// upgrade.
///
/// While a downgrade is enabled, no new member can join (`allowedVersionRange` in etcd). So it is cancelled before a
/// member joins, and when the change ends, stops or turns back. etcd 3.5 does not report it, so `status.downgradingTo` is
/// stored before it is enabled. All else follows from the members' answers.
struct DowngradePlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    private var wanted: EtcdVersion? { EtcdVersion(situation.spec.version ?? "") }
    private var samples: [StatusSample] { situation.voters.compactMap { $0.status.answer?.answer } }
    private var isEnabled: Bool { samples.contains { $0.downgradeTarget != nil } }

    /// What must happen before a decision; the decision itself if there is nothing.
    func preceding(_ decision: Decision) -> Decision {
        guard situation.spec.provider == .local else { return decision }
        switch decision {
        case .configure(let name, let settings, _):
            return conversion(before: name, gets: settings.version) ?? withdrawal ?? decision
        case .act(let action) where action.type == .restart:
            let version = situation.planned.first { $0.name == action.member }?.settings?.version
            return conversion(before: action.member, gets: version ?? "") ?? decision
        case .act(let action) where action.type == .join:
            return cancellation(because: "\(action.member) cannot join during it") ?? decision
        case .rollout: return withdrawal ?? decision
        case .done: return cancellation(because: "the members run etcd \(situation.spec.version ?? "")") ?? decision
        case .stop where !situation.planned.contains(where: { $0.formerSettings != nil }):
            return cancellation(because: "the change is stopped") ?? decision
        default: return decision
        }
    }

    /// What must happen before a member gets the former minor version; nil if it can.
    private func conversion(before name: String, gets version: String) -> Decision? {
        guard let next = EtcdVersion(version), next.line == wanted?.line,
            let member = situation.voters.first(where: { $0.name == name }), member.isServing,
            let present = member.status.answer.flatMap({ EtcdVersion($0.answer.version) }),
            VersionReturn.of(from: present, to: next) == .downgrade
        else { return nil }
        let converted = situation.voters.filter { voter in
            guard let sample = voter.status.answer?.answer else { return false }
            return EtcdVersion(sample.storageVersion ?? sample.version)?.line == next.line
        }.map(\.name)
        let hasFormer = samples.contains { EtcdVersion($0.version)?.line == next.line }
        guard hasFormer || isEnabled else {
            // After a cancellation, the members need some seconds to convert their data back.
            guard converted.isEmpty else {
                return .wait(
                    reason: "Converting", "etcd is ending a former downgrade; all members must answer for that")
            }
            if let joining = situation.planned.first(where: { $0.isJoining && !$0.id.isEmpty }) {
                return .wait(reason: "Joining", "the downgrade continues when \(joining.name) has joined the cluster")
            }
            guard situation.status.downgradingTo == next.line else { return .rollout(.downgrade(next.line)) }
            return action(.enableDowngrade, because: "etcd must convert its data to \(next.line) first")
        }
        let rest = situation.voters.map(\.name).filter { !converted.contains($0) }
        guard !rest.isEmpty else { return nil }
        return .wait(
            reason: "Converting",
            "\(rest.joined(separator: ", ")) must convert the data to etcd \(next.line) first; all members and learners "
                + "must answer for that")
    }

    /// Cancels a downgrade that the spec does not ask for any more.
    private var withdrawal: Decision? {
        let noted = situation.status.downgradingTo.map { ["\($0).0"] } ?? []
        let targets = (noted + samples.compactMap(\.downgradeTarget)).compactMap { EtcdVersion($0) }
        guard let wanted, targets.contains(where: { $0.line != wanted.line }) else { return nil }
        return cancellation(because: "spec.version is \(wanted)")
    }

    private func cancellation(because reason: String) -> Decision? {
        guard situation.status.downgradingTo != nil || isEnabled else { return nil }
        return action(.cancelDowngrade, because: "etcd's downgrade ends, because \(reason)")
    }

    private func action(_ type: ClusterAction.Kind, because reason: String) -> Decision? {
        guard let id = situation.voters.first(where: \.isServing)?.id else { return nil }
        return .act(ClusterAction(type, id: id.text, for: .version, because: reason))
    }
}
