/// The answer of a receiver that accepted a message, or a part of it.
package struct NotifierReceipt: Sendable {
    package var text: String
    /// Whether all its replicas accepted the message.
    package var isFromAll: Bool
    /// The problems that it did not get.
    package var unsent: Set<Problem.ID>
    /// Why it did not get them; nil if they only wait for the next message.
    package var failure: (any Error)?

    package init(text: String, isFromAll: Bool = true, unsent: Set<Problem.ID> = []) {
        self.text = text
        self.isFromAll = isFromAll
        self.unsent = unsent
    }
}
