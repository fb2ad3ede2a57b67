/// The headline of a cluster without a quorum.
package enum LostQuorum {
    private static let opening: String = "no quorum: "

    /// The headline by the number of voting members that answer.
    package static func headline(answering: Int, of voters: Int) -> String {
        let count: String = "\(answering) of \(voters.counted("member")) \(answering == 1 ? "answers" : "answer")"
        return opening + count + (answering * 2 > voters ? ", but none can confirm a read" : "")
    }

    /// Whether a message is such a headline already.
    package static func isHeadline(_ message: String) -> Bool { message.lowercased().hasPrefix(opening) }
}
