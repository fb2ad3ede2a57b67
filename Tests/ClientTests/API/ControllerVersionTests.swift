import API
@testable import Client
import Model
import Store
import Testing

struct ControllerVersionTests {
    @Test(
        "A controller that is too old gets no change, and none of its answers is shown",
        arguments: ["get ns", "get ns -w", "report", "delete ec orders", "create secret first --from-literal a=b"])
    func outdated(line: String) async throws {
        let controller = try await ControllerFixture { $0.programVersion = "1.3.0" }
        try await controller.serving { server in
            let session = controller.session()
            #expect(await session.run(line) == .failure)
            let refusal = "the controller at \(server.url) has version 1.3.0, which is too old; upgrade it"
            #expect(session.output.isEmpty && session.errors.contains(refusal), "\(session.errors)")
            let versions = try await controller.run("version")
            #expect(versions.contains("controller 1.3.0"))
        }
        #expect(try await controller.store.readable(Secret.self).objects.isEmpty)
    }
}
