import Model
import Report

/// The part of a description that shows a gateway's route, instances and findings.
struct GatewayDescription {
    let text: RecordDescription

    func lines(_ gateway: EtcdGateway) -> [String] {
        let status = gateway.status
        var rows = [("Cluster", gateway.clusterName)]
        if let route = status.route, route.epoch > 0, let time = route.time {
            rows.append(("Switched", "\(text.moment(time)), after \(route.cause)"))
            if !route.formerClusters.isEmpty { rows.append(("Has left", route.formerClusters.joined(separator: ", "))) }
        }
        rows.append(("Endpoints", status.endpoints.isEmpty ? "none yet" : status.endpoints.joined(separator: ",")))
        if let end = status.certificateExpires { rows.append(("Certificates", "valid until \(text.moment(end))")) }
        if let time = status.observedTime { rows.append(("Observed", text.moment(time))) }
        let findings = ClusterText(paint: text.paint, now: text.now).findings(status.findings.map { .init($0) })
        return text.facts(rows) + text.section("Instances", instances(gateway))
            + (status.findings.isEmpty ? [] : [""] + findings)
    }

    private func instances(_ gateway: EtcdGateway) -> [String] {
        guard !gateway.status.instances.isEmpty else { return [] }
        var table = TextTable(
            ["NAME", "MACHINE", "ENDPOINT", "PHASE", "VERSION", "AGE", "CONNECTIONS", "WATCHES", "MESSAGE"],
            rightAligned: [6, 7])
        for instance in gateway.status.instances {
            let phase = gateway.isStale(at: text.now) ? .unknown : instance.phase
            let notes = [instance.leaving.isEmpty ? "" : "leaves, because \(instance.leaving)", instance.message]
            table.add([
                .init(instance.name), .init(instance.host), .init(instance.endpoint),
                .init(phase.rawValue, phase.style),
                .init(instance.version.isEmpty ? "-" : instance.version),
                .init(instance.startTime.map(text.age) ?? "-"),
                .init(instance.connections.map { String($0) } ?? "-"),
                .init(instance.watches.map { String($0) } ?? "-"),
                .init(notes.filter { !$0.isEmpty }.joined(separator: "; ")),
            ])
        }
        return table.lines(text.paint)
    }
}

extension GatewayInstanceStatus.Phase {
    fileprivate var style: Paint.Style {
        switch self {
        case .serving: .green
        case .pending: .dim
        case .noLeader, .failed: .red
        case .unknown: .magenta
        }
    }
}
