package struct ChangeResult: Sendable, Equatable {
    /// The ID that etcd gave a new member, in hexadecimal.
    package var memberID: String
    /// What was done, for the event.
    package var message: String
    /// The comparison of the members, if that was the work.
    package var check: RolloutCheck?

    package init(memberID: String = "", message: String = "", check: RolloutCheck? = nil) {
        (self.memberID, self.message, self.check) = (memberID, message, check)
    }
}
