/// What etcd's documentation asks of a disk.
package enum DiskLimits {
    /// For 99 % of the syncs of the log; from the FAQ, on the warning "failed to send out heartbeat on time".
    package static let syncMilliseconds: Int = 10
    /// Sequential writes in a second; this and the following limits are from "Hardware recommendations", "Disks".
    package static let writes: Int = 50
    package static let writesUnderHeavyLoad: Int = 500
    /// Megabytes in a second, with which a member recovers 100 MB within 15 seconds.
    package static let megabytes: Int = 10
    package static let megabytesOfLargeClusters: Int = 100
}
