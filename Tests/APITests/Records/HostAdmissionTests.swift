import API
import Model
import Testing

/// The routes for machines.
struct HostAdmissionTests {
    @Test("Machines join and ask without a login; an invitation needs an administrator")
    func routes() async throws {
        let api = try await APIFixture { options in
            options.hosts = HostAdmission(
                invite: { question in ["invited": question] }, join: { question, _ in ["joined": question] },
                check: { question in ["checked": question] })
        }
        for (path, answer) in [("/host-joinings", "joined"), ("/host-records", "checked")] {
            let response = try await api.call("POST", path, ["n": 1], token: nil)
            #expect(response.status == 201 && response.json[answer] == ["n": 1])
            #expect(try await api.call("GET", path).status == 405)
        }
        #expect(try await api.call("POST", "/host-invitations", ["n": 1], token: nil).status == 401)
        #expect(try await api.call("POST", "/host-invitations", ["n": 1]).json == ["invited": ["n": 1]])
    }
}
