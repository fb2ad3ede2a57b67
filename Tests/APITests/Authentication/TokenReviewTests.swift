import Model
import Testing

/// Reviews of tokens, with which other programs recognise Lodestone's users.
@Suite(.timeLimit(.minutes(5)))
struct TokenReviewTests {
    private static let path = "/apis/authentication.k8s.io/v1/tokenreviews"

    @Test("A review names the user of a valid token, and the reason for any other")
    func reviews() async throws {
        let api = try await APIFixture()
        let token = try await api.makeToken("otto", user: "otto", groups: ["operators"])
        let valid = try await api.call("POST", Self.path, ["spec": ["token": .string(token)]])
        #expect(valid.status == 201 && valid.json["kind"] == "TokenReview")
        #expect(valid.json[path: "status", "authenticated"] == true)
        #expect(valid.json[path: "status", "user", "username"] == "otto")
        #expect(valid.json[path: "status", "user", "groups"] == ["operators", "system:authenticated"])
        let wrong = try await api.call("POST", Self.path, ["spec": ["token": "guess"]])
        #expect(wrong.status == 201 && wrong.json[path: "status", "authenticated"] == false)
        #expect(wrong.json[path: "status", "error"]?.string?.contains("not valid") == true)
        #expect(try await api.call("POST", Self.path, ["spec": [:]]).status == 400)
    }

    @Test("A role can give the right to review tokens, and without it the review is refused")
    func rights() async throws {
        let api = try await APIFixture()
        let question: Value = ["spec": ["token": "guess"]]
        let reviewer = try await api.makeToken(
            "proxy", user: "proxy", rules: [RoleRule([.create], on: ["tokenreviews"])])
        #expect(try await api.call("POST", Self.path, question, token: reviewer).status == 201)
        let other = try await api.makeToken("other", user: "other", role: "viewer")
        #expect(try await api.call("POST", Self.path, question, token: other).status == 403)
    }
}
