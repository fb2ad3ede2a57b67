import Etcd
import Model
import TestSupport
import Testing
import Transport

extension DashboardTests {
    /// The page *Keys* shows names of keys as text, decodes values, and gets no value of a Secret unasked.
    static func checkKeys(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        let password = "aHVudGVyMg=="
        let member = try #require(try await fixture.record(EtcdCluster.self, "orders")?.status.members.first)
        let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: member.endpoint))
        try await client.put("/app/\(hostile)", "limits: 1")
        try await client.put("/app/\(hostile)", "limits: 2")
        try await client.put(
            "/registry/secrets/default/db",
            #"{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"},"data":{"password":"\#(password)"}}"#)
        let long = "/long/" + String(repeating: "k", count: 6000)
        try await client.put(long, "far away")
        try await client.put("/empty", "")
        let written = try await client.put("/gone", "1").header.revision
        try await client.delete(.key("/gone"))
        client.close()
        #expect(try await fixture.succeed("value", "orders", long) == "far away")
        #expect(try await fixture.succeed("value", "orders", "/empty").isEmpty)
        let history = try await fixture.succeed("value", "orders", "/gone", "--history")
        // A version has a time only once the change log has stored it.
        let versions = history.split(separator: "\n").dropFirst().map { Array($0.split(separator: " ").prefix(2)) }
        #expect(versions == [["deleted", "\(written + 1)"], ["1", "\(written)"]])
        try await browser.run("location.hash = '#/clusters/default/orders/keys?prefix=/long/&key=\(long)'")
        try await browser.wait(for: "far away")
        #expect(try await fixture.succeed("value", "orders", "/app/\(hostile)", "-o", "raw") == "limits: 2")

        try await browser.run("location.hash = '#/clusters/default/orders/keys?prefix=/app/'")
        try await press(hostile, browser)
        try await browser.wait(for: "limits: 2")
        try await browser.run(
            "[...document.querySelectorAll('[role=tab]')].find((one) => one.innerText === 'Changes').click()")
        try await press("Revision", browser)
        try await browser.wait(for: "- limits: 1")
        #expect(try await browser.run("return window.hostile ?? 'unchanged'") == "unchanged")

        let folder = "/registry/secrets/default/"
        try await browser.run("location.hash = '#/clusters/default/orders/keys?prefix=\(folder)&key=\(folder)db'")
        try await browser.wait(for: "This is a Secret")
        #expect(!(try await browser.text).contains(password))
        let answers = try await browser.run(
            """
            const session = {"X-Lodestone-Session": localStorage.getItem("lodestone-session")};
            const path = "../apis/lodestone.dev/v1alpha1/namespaces/default/etcdclusters/orders/value";
            const key = btoa("/registry/secrets/default/db").replaceAll("=", "");
            return Promise.all(["yaml", "json", "raw"].map((format) =>
                fetch(`${path}?key=${key}&format=${format}`, {headers: session}).then((answer) => answer.text())))
            """)
        let texts = try #require(answers.array).compactMap(\.string)
        #expect(texts.count == 3 && texts.allSatisfy { $0.contains("\"masked\":true") && !$0.contains(password) })
        // An administrator may see the value, after a click.
        try await eventually("the values can be shown") {
            try await browser.run("return document.querySelector('.masked button')?.disabled === false") == true
        }
        try await browser.run("document.querySelector('.masked button').click()")
        try await browser.wait(for: password)
    }

    /// The page *Keys* shows which prefixes are written most; without a count, the command that makes one.
    ///
    /// The answers of the controller are prepared.
    static func checkWrites(_ browser: Browser) async throws {
        try await browser.run(
            """
            window.answers["/etcdinspections?"] = [{ spec: { type: "Checkup" }, status: {} }];
            return visit("#/clusters/team-a/c000/keys");
            """)
        try await browser.wait(for: "lodestone inspect c000 requests -n team-a")
        try await browser.wait(for: "Read again")
        try await browser.run(
            """
            window.answers["/etcdinspections?"] = [{ spec: { type: "Checkup" }, status: { writes: {
                time: new Date().toISOString(), source: "c000-1", duration: "10s", writes: 200,
                prefixes: [{ prefix: "/registry/leases/", writes: 150 }, { writes: 50 }],
            } } }];
            [...document.querySelectorAll("button")].find((one) => one.innerText === "Read again").click();
            """)
        try await browser.wait(for: "200 writes in 10 s, seen by c000-1")
        let rows = try await browser.run(
            """
            const text = (row) => [...row.querySelectorAll("span")].map((one) => one.innerText).join(" ");
            return [...document.querySelectorAll(".outline li button")].map(text);
            """)
        #expect(rows == ["/registry/leases/ 15/s 75 %", "(no prefix) 5/s 25 %"])
        try await browser.run(
            """
            window.answers["/etcdinspections?"] = [{ spec: { type: "Checkup" }, status: { keyspace: {
                time: new Date().toISOString(), largestKeys: [{ key: "/large", bytes: "3Mi", writes: 1 }],
                mostWrittenKeys: [{ key: "/busy", bytes: "10", writes: 7000 }],
                namespaceTotals: [{ name: "shop", keys: 600, bytes: "5Mi", listRequests: 2 }],
            } } }];
            [...document.querySelectorAll("button")].find((one) => one.innerText === "Read again").click();
            """)
        for text in ["3.0 MiB", "7,000×", "A list of everything takes 2 requests."] {
            try await browser.wait(for: text)
        }
    }
}
