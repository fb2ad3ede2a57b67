import Model
import Telemetry

/// The metrics of the hosts that run members.
enum HostMetrics {
    static func families(_ hosts: [(record: EtcdHost, isUp: Bool)]) -> [MetricFamily] {
        func family(_ name: String, _ help: String, _ figure: (EtcdHostStatus) -> Double?) -> MetricFamily {
            MetricFamily(
                name, help,
                samples: hosts.compactMap { host in
                    figure(host.record.status).map { MetricSample($0, ["host": host.record.metadata.name]) }
                })
        }
        return [
            MetricFamily(
                "lodestone_host_up", "Whether a machine answers.",
                samples: hosts.map { MetricSample($0.isUp ? 1 : 0, ["host": $0.record.metadata.name]) }),
            family("lodestone_host_members", "Members on a machine.") { Double($0.members) },
            family("lodestone_host_disk_available_bytes", "Free disk space for members' data on a machine.") {
                $0.disk.map { Double($0.available.bytes) }
            },
            family("lodestone_host_memory_available_bytes", "Memory that is available to new processes on a machine.") {
                $0.memory.map { Double($0.available.bytes) }
            },
            family("lodestone_host_fsync_seconds", "How long a small write to the disk of a machine took.") {
                $0.fsyncDuration.map(\.seconds)
            },
            family("lodestone_host_clock_offset_seconds", "How far a machine's clock is ahead of the controller's.") {
                $0.clockOffset.map { Double($0) / 1000 }
            },
        ]
    }
}
