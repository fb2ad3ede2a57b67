import Model

/// The review of a token: other programs behind the same users ask this server who a client is.
enum TokenReview {
    /// Returns the status of a review.
    ///
    /// Tokens of this server have no audience. A status without audiences shows a client that the token is for this
    /// server, as in Kubernetes.
    ///
    /// - Parameters:
    ///   - question: The review.
    ///   - authenticate: Returns the user of a token.
    /// - Returns: The status with the user, or with the reason why the token is not valid.
    /// - Throws: `.badRequest` for a review without a token.
    static func status(
        _ question: Value, _ authenticate: (String) throws(APIStatus) -> Requester
    ) throws(APIStatus) -> Value {
        let token = question[path: "spec", "token"]?.string ?? ""
        guard !token.isEmpty else {
            throw APIStatus(.badRequest, "spec.token: must be given in a TokenReview")
        }
        do throws(APIStatus) {
            return ["authenticated": true, "user": try authenticate(token).userInfo]
        } catch {
            return ["authenticated": false, "user": [:], "error": .string(error.message)]
        }
    }
}

extension Requester {
    /// The user in the form of Kubernetes (`UserInfo`).
    var userInfo: Value {
        var info: Value = ["username": .string(user), "groups": .array(groups.map { .string($0) })]
        if case .token(_, let name, let uid) = credential {
            info["uid"] = .string(uid)
            info["extra"] = ["lodestone.dev/token": [.string(name)]]
        }
        return info
    }
}
