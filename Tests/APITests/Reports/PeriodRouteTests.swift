import API
import Model
import Store
import Testing

/// Who sees which part of the history.
@Suite(.timeLimit(.minutes(10)))
struct PeriodRouteTests {
    @Test("A user sees the namespaces, the kinds and the controller that the roles allow")
    func roles() async throws {
        let now = Timestamp.now.wholeSeconds
        let api = try await APIFixture()
        let (start, end) = (now - .seconds(600), now - .seconds(500))
        let mine = JournalSubject(namespace: "default", name: "mine")
        let theirs = JournalSubject(namespace: "removed", name: "theirs")
        func incident(_ message: String) -> JournalWrite.Entry {
            .incident(Incident(.slowProbe, .warning, message, start: start, end: end))
        }
        try await api.store.record([
            JournalWrite(.controller, .watched(TimeSpan(now - .seconds(7200), now))),
            JournalWrite(.controller, incident("of the controller")), JournalWrite(mine, incident("of mine")),
            JournalWrite(theirs, incident("of theirs")),
            JournalWrite(
                mine, .change(RecordedChange(.changed, kind: "Secret", name: "hidden", by: "mallory", at: start))),
        ])
        func seen(_ query: String = "", token: String? = nil) async throws -> [String] {
            let path = "/report?since=1h" + query
            let answer =
                if let token { try await api.call("GET", path, token: token) } else { try await api.call("GET", path) }
            #expect(answer.status == 200, "\(answer.message)")
            return ["of the controller", "of mine", "of theirs", "mallory"].filter { answer.json.json.contains($0) }
        }
        #expect(try await seen() == ["of the controller", "of mine", "of theirs", "mallory"])
        #expect(try await seen("&namespace=removed") == ["of theirs"])
        #expect(try await seen("&cluster=mine,theirs") == ["of mine", "of theirs", "mallory"])
        let kinds = ["etcdclusters", "etcdinspections", "etcdbackups", "etcdmigrations"]
        let token = try await api.makeToken(
            "t", user: "lars", namespaces: ["default"], rules: [RoleRule([.get, .list], on: kinds)])
        #expect(try await seen(token: token) == ["of mine"])
        let refused = [
            "1h&namespace=removed": 403, "1h&cluster=theirs": 404, "1h&watch=true": 400, "soon": 400, "": 400,
            "2200-01-01T00:00:00Z": 400, "1h&labelSelector=a%20b": 400,
        ]
        for (query, status) in refused {
            #expect(try await api.call("GET", "/report?since=\(query)", token: token).status == status, "\(query)")
        }
    }

    @Test("A tenant does not see what happened in an earlier namespace of the same name")
    func formerNamespace() async throws {
        let api = try await APIFixture()
        let past = Timestamp.now.wholeSeconds - .seconds(600)
        let gone = JournalSubject(namespace: "shop", name: "gone")
        let again = JournalSubject(namespace: "shop", name: "db")
        let former = Incident(.slowProbe, .warning, "of the former", start: past, end: past + .seconds(9))
        let change = RecordedChange(.changed, kind: "EtcdCluster", name: "db", by: "mallory", at: past)
        try await api.store.record([
            JournalWrite(gone, .incident(former)), JournalWrite(gone, .removal(at: past + .seconds(9))),
            JournalWrite(again, .incident(former)), JournalWrite(again, .change(change)),
        ])
        try await api.store.create(Namespace(name: "shop"))
        try await api.store.record([
            JournalWrite(again, .incident(Incident(.memberSilent, .warning, "of the present", start: .now)))
        ])
        let kinds = ["etcdclusters", "etcdinspections", "etcdbackups", "etcdmigrations"]
        let token = try await api.makeToken(
            "t", user: "lars", namespaces: ["shop"], rules: [RoleRule([.get, .list], on: kinds)])
        let (path, texts) = ("/report?since=1h&namespace=shop", ["of the former", "mallory", "of the present"])
        let whole = try await api.call("GET", path).json.json
        let own = try await api.call("GET", path, token: token).json.json
        #expect(texts.filter { whole.contains($0) } == texts)
        #expect(texts.filter { own.contains($0) } == ["of the present"])
        #expect(try await api.call("GET", path + "&cluster=gone", token: token).status == 404)
    }
}
