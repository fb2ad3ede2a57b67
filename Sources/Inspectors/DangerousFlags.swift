/// The flags of etcd that endanger data or the stability of a cluster.
package enum DangerousFlags {
    /// The dangerous ones among flags without their dashes.
    package static func all(in flags: [String: String]) -> [(flag: String, reason: String)] {
        var dangers: [(flag: String, reason: String)] = []
        func isSet(_ name: String) -> Bool { flags[name].map { $0 != "false" } ?? false }
        if isSet("unsafe-no-fsync") {
            dangers.append(("unsafe-no-fsync", "--unsafe-no-fsync: a power failure loses writes that were confirmed"))
        }
        if isSet("force-new-cluster") {
            dangers.append(("force-new-cluster", "--force-new-cluster: the next restart removes all other members"))
        }
        if let beat = flags["heartbeat-interval"].flatMap({ Int64($0) }), beat < 50 {
            dangers.append(("heartbeat-interval", "--heartbeat-interval=\(beat): short delays cause elections"))
        }
        // etcd itself refuses a timeout below five heartbeat intervals.
        if let timeout = flags["election-timeout"].flatMap({ Int64($0) }), timeout < 500 {
            dangers.append(
                (
                    "election-timeout",
                    "--election-timeout=\(timeout): a disk or network that stalls for \(timeout) ms causes an election"
                ))
        }
        if let count = flags["snapshot-count"].flatMap({ Int64($0) }), count < 1000 {
            dangers.append(
                (
                    "snapshot-count",
                    "--snapshot-count=\(count): every \(count) writes cost a snapshot, and members that were away need the "
                        + "whole database sooner"
                ))
        }
        if let limit = flags["max-request-bytes"].flatMap({ Int64($0) }), limit > 10 << 20 {
            dangers.append(
                ("max-request-bytes", "--max-request-bytes=\(limit): requests above 10 MiB delay all others"))
        }
        return dangers
    }
}
