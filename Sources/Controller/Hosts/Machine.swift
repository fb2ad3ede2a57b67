import Model
import Plans

/// A machine, as far as it decides where members run.
struct Machine: Equatable, Sendable {
    /// The name of its record.
    var name: String
    /// Whether it is the controller's own machine.
    var isOwn = false
    /// The zone; empty if none is set.
    var zone = ""
    /// The labels of its record.
    var labels: [String: String] = [:]
    /// The address at which its members listen.
    var address = ""
    /// Whether it gets no new members.
    var isCordoned = false
    /// Whether its members move to other machines.
    var isDrained = false
    /// Whether it runs members only during restores, because another controller cannot reach them.
    var isTemporary = false
    /// Since when it does not answer; nil if it does.
    var silentSince: Timestamp?
    /// Whether it has been silent only for a moment, such as a machine that starts together with the controller.
    var isExpected = false
    /// The installed etcd versions.
    var versions: [String] = []
    /// The number of its members.
    var members = 0
    /// The free disk space in bytes; nil if it is unknown.
    var freeDisk: Int64?
    /// The smaller free part of disk and memory, in tenths; machines in the same tenth are equally good.
    var freeTenths = 0

    /// How long a silent machine is expected to answer again.
    static let patience = Duration.seconds(60)

    /// Whether only members on the same machine can connect to its members.
    var isLoopback: Bool { HostName.isLoopback(address) }
}

extension Machine {
    /// Reads a record.
    ///
    /// - Parameters:
    ///   - record: The record of the machine.
    ///   - isOwn: Whether it is the controller's own machine.
    ///   - isSilent: Whether the machine gave no answer since the controller started.
    ///   - now: The current time.
    init(_ record: EtcdHost, isOwn: Bool, isSilent: Bool, at now: Timestamp) {
        let status = record.status
        self.init(name: record.metadata.name, isOwn: isOwn)
        (zone, labels, address) = (record.spec.zone, record.metadata.labels, status.address)
        (isCordoned, isDrained) = (record.spec.unschedulable, record.spec.drained)
        if isSilent || status.observedTime == nil && !isOwn {
            // Before the first failure is stored, the machine is silent since now.
            let ready = status.conditions[.ready]
            let since = ready?.status == .unknown ? ready?.lastTransitionTime ?? now : now
            (silentSince, isExpected) = (since, now - since < Self.patience)
        }
        (versions, members, freeDisk) = (status.etcdVersions, Int(status.members), status.disk?.available.bytes)
        freeTenths =
            [status.disk, status.memory].compactMap { $0 }.filter { $0.total.bytes > 0 }
            .map { Int($0.available.bytes * 10 / $0.total.bytes) }.min() ?? 0
    }
}
