import Inspectors
import Model

extension FindingCode {
    /// systemd gets no notice of etcd's start within the time that the unit allows.
    static let startNotConfirmed: FindingCode = "StartNotConfirmed"
}

/// Finds the causes for which systemd ends an etcd that has no fault of its own.
struct ServiceCauses {
    let node: NodeSituation

    /// etcd sends its notice when it serves, but a shell that has started it is the main process of the service.
    var unheard: NodeCause? {
        guard node.serves, let start = node.machine.serviceStart, start.listensToWrapper,
            let awaited = start.awaitedProcess, let process = node.machine.process, awaited != process.id
        else { return nil }
        let end: String =
            start.timeout.map { "ends etcd \($0) after each start" } ?? "starts no service that needs etcd"
        return node.cause(
            .startNotConfirmed, start.timeout == nil ? .warning : .critical,
            "etcd (process \(process.id)) serves, but systemd waits for a notice from process \(awaited), and \(end)",
            remedy: "Add NotifyAccess=all to the section [Service] of the unit. Then \(node.start).", .advice)
    }

    /// The timeout is no cause if etcd can have no quorum, or has come far enough to answer.
    var timedOut: NodeCause? {
        guard node.group != nil || node.knownMembers.count == 1, node.facts.ownSighting == nil,
            !node.machine.isPlanned || node.facts.hasFailedToStart,
            let start = node.machine.serviceStart, let timeout = start.timeout,
            node.machine.lastWords?.starterLines.contains(where: { $0.contains("start operation timed out") }) == true
        else { return nil }
        let notice: String = start.listensToWrapper ? " and NotifyAccess=all" : ""
        return node.cause(
            .startNotConfirmed, .critical,
            "systemd has ended etcd, because it got no notice within \(timeout) that etcd serves",
            remedy: """
                A large database takes minutes to start. Set TimeoutStartSec=infinity\(notice) in the section [Service] \
                of the unit. Then \(node.start). If etcd still does not serve, run `lodestone check` again.
                """, node.facts.hasFailedToStart ? .obstacle : .repair)
    }
}
