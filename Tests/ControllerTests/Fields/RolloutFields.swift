import Inspectors
import Model
import Plans

@testable import Admission

/// The cases of rollouts.
enum RolloutFields {
    /// What the change does to a cluster.
    private enum Harm { case none, finding, slowReads, failedWrites, fewerWrites }

    private static let rollout = FieldScene<EtcdRollout>([
        "change": ["patch": ["args": ["snapshot-count": "5000"]]], "waves": [["name": "all", "soak": "2m"]],
    ])

    static let cases: [FieldCase] = (waves + stops).flatMap(\.self)

    private static var waves: [[FieldCase]] {
        let closed: Value = [["schedule": "0 6 * * *", "duration": "1h"]]
        return [
            rollout.refused(
                [
                    "selector": nil, "namespaces": nil, "change.version": "3.5.30", "change.patch": ["size": 3],
                    "waves.name": nil, "waves.selector": nil, "waves.percent": nil,
                ], by: FleetRolloutRules.problems(_:replacing:)),
            rollout.with(["change": ["version": "3.5.30"]])
                .refused(["change.downgrade": true], by: FleetRolloutRules.problems(_:replacing:)),
            rollout.decided(
                [
                    "waves.atOnce": 2, "waves.soak": "7m", "waves.approval": true, "skip": ["a"], "paused": true,
                    "aborted": true, "revert": true,
                ]) { record, _ in course(of: record, .none) },
            rollout.with(["waves": [["name": "all", "approval": true]]]).decided(["approved": ["all"]]) { record, _ in
                course(of: record, .none)
            },
            rollout.with(["waves": [["name": "all", "windows": closed]]])
                .decided(["waves.windows.schedule": "30 7 * * *", "waves.windows.duration": "3h"]) { record, _ in
                    course(of: record, .none)
                },
        ]
    }

    private static var stops: [[FieldCase]] {
        let harms: [(Harm, FieldScene<EtcdRollout>.Values)] = [
            (.finding, ["stopWhen.lasting": "7m", "stopWhen.ignoredFindings": ["MemberDown"], "acceptedStop": 1]),
            (.slowReads, ["stopWhen.slowerPercent": 900, "stopWhen.slowerBy": "7s"]),
            (.failedWrites, ["stopWhen.failedPercent": 60]), (.fewerWrites, ["stopWhen.fewerWritesPercent": 30]),
        ]
        return harms.map { harm, values in rollout.decided(values) { record, _ in course(of: record, harm) } }
    }

    /// The phase and the changed clusters after each pass over two clusters, whose clients have worked before.
    private static func course(of record: EtcdRollout, _ harm: Harm) -> [String] {
        var (rollout, facts, now, course) = (record, WaveFacts(), RecordFields.now, [String]())
        var (changed, sent): (Set<String>, [String: RequestOutcomes.Count]) = ([], [:])
        for name in ["a", "b"] {
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: name)
            (cluster.metadata.uid, cluster.metadata.generation) = ("1000000\(name)", 1)
            (cluster.spec.version, cluster.status.phase, cluster.status.observedGeneration) = ("3.5.30", .running, 1)
            cluster.spec.size = 1
            cluster.applyDefaults()
            facts.subjects[cluster.displayName] = WaveSubject(cluster)
            facts.trials[cluster.displayName] = .accepted([])
        }
        for pass in -40..<60 {
            now = now + .seconds(10)
            for (name, var subject) in facts.subjects {
                serve(
                    &subject, changed.contains(name) ? harm : .none, &sent[name, default: .init(all: 0, failed: 0)],
                    at: now)
                facts.subjects[name] = subject
            }
            guard pass >= 0 else { continue }
            // A stop can be accepted only when it is known.
            rollout.spec.acceptedStop = rollout.status.stop == nil ? nil : record.spec.acceptedStop
            let step = WaveStep(rollout, facts, now: now).result
            rollout = step.record
            for case .write(let write) in step.effects {
                changed.insert(write.cluster)
                facts.subjects[write.cluster]?.cluster.spec.args = ["snapshot-count": "5000"]
                facts.subjects[write.cluster]?.cluster.metadata.generation = 2
                facts.subjects[write.cluster]?.cluster.status.observedGeneration = 2
            }
            course.append("\(rollout.status.phase) \(changed.sorted())")
        }
        return course
    }

    private static func serve(
        _ subject: inout WaveSubject, _ harm: Harm, _ sent: inout RequestOutcomes.Count, at now: Timestamp
    ) {
        sent = .init(
            all: sent.all + (harm == .fewerWrites ? 50 : 100), failed: sent.failed + (harm == .failedWrites ? 30 : 0))
        subject.reads.note(.milliseconds(harm == .slowReads ? 80 : 20), at: now)
        subject.clients.note(revision: Int64(sent.all - sent.failed), at: now)
        subject.clients.note(RequestOutcomes(["m": .init(start: 1, counts: [.writes: sent])], at: now))
        subject.runs = [.init(name: "checkup", type: .checkup, time: now, verdict: .healthy, isRequested: false)]
        if harm == .finding { subject.findings = [Finding("MemberDown", .warning, "it is down", remedy: "Start it.")] }
    }
}
