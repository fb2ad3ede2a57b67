package struct ChangeResult: Sendable, Equatable {
    /// The ID that etcd gave a new member, in hexadecimal.
    package var memberID: String
    /// The peer URL that the member list has for the member after a change of it.
    package var peerURL: String = ""
    /// What was done, for the event.
    package var message: String
    /// The comparison of the members, if that was the work.
    package var check: RolloutCheck?

    package init(memberID: String = "", message: String = "", check: RolloutCheck? = nil) {
        (self.memberID, self.message, self.check) = (memberID, message, check)
    }
}
