/// What is done when the members of a cluster stop permanently or for a long time.
package enum ShutdownEffect: Equatable, Sendable {
    case members(MemberEffect)
    /// Cancels the restores and the changes of the members, and drops their results.
    case cancelJobs
    /// Stops the recording of the change log.
    case endChangeLog
    /// Drops the members' certificates from memory.
    case forgetCertificates
    /// Keeps the book of users for an undeletion, if etcd has other users or passwords than the record names.
    case keepUsers
}
