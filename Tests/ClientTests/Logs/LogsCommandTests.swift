import API
import Client
import Model
import Testing

struct LogsCommandTests {
    @Test("Logs that are followed end with an error if the controller ends them")
    func stopped() async throws {
        let controller = try await ControllerFixture {
            $0.logs = MemberLogs { _ in .lines { write in _ = await write(Array("orders-0 started\n".utf8)) } }
        }
        try await controller.serving { _ in
            let output = try await controller.run("logs orders")
            #expect(output == "orders-0 started\n")
            let session = controller.session()
            #expect(await session.run("logs orders --follow") == .unreachable)
            #expect(session.output == "orders-0 started\n")
            #expect(session.errors.contains("run the command again"), "\(session.errors)")
        }
    }
}
