/// The headline of a cluster without a quorum.
package enum LostQuorum {
    /// The headline by the number of voting members that answer.
    package static func headline(answering: Int, of voters: Int) -> String {
        let count: String = "\(answering) of \(voters.counted("member")) \(answering == 1 ? "answers" : "answer")"
        return "no quorum: " + count + (answering * 2 > voters ? ", but none can confirm a read" : "")
    }
}
