import Model

extension APIClient {
    /// Returns the address of the dashboard, with a one-time code that logs in a browser as the user of this client.
    func dashboardAddress() async throws -> String {
        let answer = try await json("POST", "/session/code")
        guard let code = answer["code"]?.string, !code.isEmpty else {
            throw APIError.unintelligible("the controller at \(server) sent no code for the dashboard")
        }
        return "\(server)\(prefix)/ui/#code=\(code)"
    }
}
