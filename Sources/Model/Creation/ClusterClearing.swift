/// How far a cluster has given up its members, before a migration fills it or after one was abandoned.
package enum ClusterClearing: String, Choice {
    /// The members stop, and their files must show that no client has ever written to them.
    case checking = "Checking"
    /// The members stop, and their directories move into quarantine.
    case quarantining = "Quarantining"
    /// The record has no former members, and starts like a new one.
    case finished = "Finished"
}
