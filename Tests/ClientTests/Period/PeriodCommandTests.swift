import Client
import Model
import Store
import Testing

struct PeriodCommandTests {
    @Test("--since selects deleted clusters, and --fail-on judges the period")
    func command() async throws {
        let controller = try await ControllerFixture()
        let now = Timestamp.now.wholeSeconds
        let gone = JournalSubject(namespace: "default", name: "gone")
        let incident = Incident(.slowProbe, .warning, "slow", start: now - .seconds(600), end: now - .seconds(510))
        try await controller.store.record([
            JournalWrite(.controller, .watched(TimeSpan(now - .seconds(7200), now))),
            JournalWrite(gone, .identity(uid: "u", labels: ["team": "a"])), JournalWrite(gone, .incident(incident)),
            JournalWrite(gone, .removal(at: now)),
        ])
        try await controller.serving { _ in
            for selection in ["", " gone", " -l team=a", " -n default", " --fail-on critical"] {
                let text = try await controller.run("report --since 1h" + selection)
                #expect(text.contains("gone (deleted)") && text.contains("1m 30s"), "\(text)")
            }
            let other = try await controller.run("report --since 2d -l team=b")
            #expect(!other.contains("gone"))
            let json = try Value(
                json: try await controller.run("report --since 1h -o json --fail-on warning", .findings))
            #expect(json["entries"]?.array?.first?["seconds"] == 90)
            for line in ["--since 1h typo", "--since 1h -l team=b --fail-on warning"] {
                _ = try await controller.run("report \(line)", .failure)
            }
            for line in ["--since 1h --watch", "--since 0s", "--since 2200-01-01T00:00:00Z"] {
                _ = try await controller.run("report \(line)", .usage)
            }
        }
    }
}
