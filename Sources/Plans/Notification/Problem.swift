package import Model

/// An open problem of a cluster, or of the controller and its machines.
package struct Problem: Sendable, Equatable {
    /// Identifies a problem over time.
    package struct ID: Hashable, Sendable {
        /// The namespace of the cluster; empty for the controller.
        package var namespace = ""
        /// The name of the cluster; empty for the controller.
        package var cluster = ""
        package var code: FindingCode
        /// The machine or migration that has the problem; empty if the cluster or the controller has it.
        package var object = ""

        package init(namespace: String = "", cluster: String = "", code: FindingCode, object: String = "") {
            (self.namespace, self.cluster, self.code, self.object) = (namespace, cluster, code, object)
        }
    }

    package var id: ID
    /// The finding; findings of one code are one problem, with all their members, but each machine has its own.
    package var finding: Finding
    package var labels: [String: String] = [:]
    /// The declared work that causes it; nil if there is none.
    package var work: String?
    /// The EtcdInspection that reports it; empty if the report itself does.
    package var inspection: String = ""
    /// When that inspection last ran.
    package var runTime: Timestamp?

    package init(id: ID, finding: Finding, labels: [String: String] = [:], work: String? = nil) {
        (self.id, self.finding, self.labels, self.work) = (id, finding, labels, work)
    }
}

extension Problem.ID {
    /// Identifies the problem of a migration, which concerns the users of the source.
    package init(of migration: EtcdMigration) {
        self.init(
            namespace: migration.metadata.namespace, cluster: migration.spec.sourceRef.name, code: .migrationProblem,
            object: migration.metadata.name)
    }

    /// The cluster, with its namespace unless that is `default`; `the controller` if there is none.
    package var place: String {
        cluster.isEmpty ? "the controller" : namespace == "default" ? cluster : "\(namespace)/\(cluster)"
    }

    /// The code, with the machine or migration if one has the problem.
    package var title: String { object.isEmpty ? code.rawValue : "\(code.rawValue) \(object)" }
}

extension Finding {
    /// The message as one short line.
    package var headline: String {
        // The texts of libraries stand in brackets at the end.
        let main: Substring = message.firstRange(of: " (").map { message[..<$0.lowerBound] } ?? message[...]
        let line: String = main.split(whereSeparator: \.isNewline).joined(separator: " ")
        return line.count > 120 ? "\(line.prefix(120))..." : line
    }
}

extension NotifierAlert {
    /// The code, and what was wrong if that is stored.
    package var subject: String { summary.isEmpty ? id.title : "\(id.title) (\(summary))" }

    package var id: Problem.ID { Problem.ID(namespace: namespace, cluster: cluster, code: code, object: object) }

    /// Creates an entry for a new problem.
    init(_ problem: Problem, at now: Timestamp) {
        self.init()
        (namespace, cluster) = (problem.id.namespace, problem.id.cluster)
        (code, object) = (problem.id.code, problem.id.object)
        (inspection, check) = (problem.inspection, problem.finding.check)
        (summary, severity) = (problem.finding.headline, problem.finding.severity)
        since = min(problem.finding.since ?? now, now).wholeSeconds
        seenTime = now.wholeSeconds
    }

    /// The entry without times in the future.
    ///
    /// They were stored while the clock ran ahead. They would delay messages, and an Alertmanager refuses an alert that
    /// ends before it begins.
    func withTimes(until now: Timestamp) -> NotifierAlert {
        func limited(_ time: Timestamp?) -> Timestamp? { time.map { min($0, now.wholeSeconds) } }
        var alert = self
        (alert.since, alert.seenTime) = (limited(since), limited(seenTime))
        (alert.deliveredTime, alert.endTime) = (limited(deliveredTime), limited(endTime))
        return alert
    }
}
