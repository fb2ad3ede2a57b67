import Model
import Testing

@Suite(.enabled(if: DashboardModule.canRun, "Node.js is not installed"))
struct DashboardStorageTests {
    @Test("The timeline offers only what the map of each storage promises")
    func states() async throws {
        let script = """
            ([index, second, failures]) => {
                const at = (second) => new Date(second * 1000).toISOString();
                const span = (from, to) => ({ from: at(from), to: at(to), firstRevision: from, lastRevision: to });
                const gap = { cause: "Missing", from: at(20), to: at(30), afterRevision: 20 };
                const copy = { name: "far", state: "Copied", recoverableFrom: at(10), recoverableTo: at(80), revision: 80 };
                const backup = { logged: true, loggedFrom: at(40), recoverableTo: at(90), copies: [copy] };
                const maps = [{ role: "First", faults: [{ backup: "bad" }] }, { role: "Other", storage: { path: "/old" } },
                    { role: "Copy", copy: "far", failures, spans: [span(5, 20), span(30, 50)], gaps: [gap] }];
                const backups = [["bad", 35, "/new"], ["good", 33, "/new"], ["old", 2, "/old/"]].map(([name, time, path]) =>
                    ({ name, status: { phase: "Succeeded", startTime: at(time), location: `/${name}`, storage: { path } } }));
                const all = page.storagesOf({ backup }, { status: { backup: { maps } } }, backups, 0);
                const state = page.stateAt(all[index], second * 1000);
                return state && (state.backup?.name ?? (state.revision ? `revision ${state.revision}` : state.time / 1000));
            }
            """
        let cases: [(Value, Value)] = [
            ([0, 60], 60), ([0, 99], 90), ([0, 36], "good"), ([0, 15], .null), ([1, 15], 15), ([1, 25], 20),
            ([1, 7], .null), ([1, 70], 70), ([1, 85], 80), ([1, 70, 1], "revision 30"), ([2, 60], "old"),
        ]
        let found = try await DashboardModule(file: "storages.js").map(cases.map(\.0), script)
        #expect(found == cases.map(\.1))
    }

    @Test("A row has the cause of a chain of errors, and other messages as they are")
    func brief() async throws {
        let plain: Value =
            "no quorum, so the cluster rejects all writes: 1 of 3 members serve; no answer from: a-1, a-2"
        let chain: Value =
            "the last backup failed: /var/backups/etcd: writing 9 bytes failed: No space left on device; free space there."
        let found = try await DashboardModule(file: "parts.js").map(
            [plain, chain], "(message) => page.brief({ message })")
        #expect(found == [plain, "the last backup failed: No space left on device"])
    }
}
