import Client
import Testing

struct NotifierSilenceCommandTests {
    /// No controller runs in these tests, so the URL is never used.
    private static let notifier = """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdNotifier
        metadata: {name: on-call}
        spec: {webhook: {url: "http://127.0.0.1/"}}
        """

    @Test("A silence about a cluster that does not exist causes a warning, because messages continue")
    func missing() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            _ = try await controller.run("apply -f -", input: Sample.cluster("orders") + "---\n" + Self.notifier)
            for (name, missing) in [
                ("orders", ""), ("ordres", "\"ordres\" in namespace default"), ("shop/a", "\"a\" in namespace shop"),
            ] {
                let session = controller.session()
                #expect(await session.run("notifier silence on-call \(name) --for 2h") == .success)
                #expect(session.output.hasPrefix("etcdnotifier/on-call is silent about \(name) until "))
                let warning = "warning: there is no cluster \(missing), so the silence has no effect on it"
                #expect(missing.isEmpty ? session.errors.isEmpty : session.errors.hasPrefix(warning))
            }
            #expect(await controller.session().run("notifier silence on-call --for 0s") == .usage)
        }
    }
}
