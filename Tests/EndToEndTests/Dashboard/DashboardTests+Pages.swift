import Model
import TestSupport
import Testing

/// The pages with prepared answers: states that a real controller reaches rarely or late. No cluster runs.
extension DashboardTests {
    /// Replaces the controller's answers.
    ///
    /// `visit` opens a page that follows another part of the report; `report` sends
    /// the first `count` of `total` clusters; `answers` has records by a part of their path.
    private static let stage = """
        Object.assign(window, { answers: {}, answerStatus: 200, printListeners: 0 });
        const listen = window.addEventListener.bind(window);
        window.addEventListener = (name, ...rest) => {
            if (name === "beforeprint") window.printListeners += 1;
            listen(name, ...rest);
        };
        window.fetch = async (url) => {
            if (String(url).includes("watch=true")) {
                return new Response(new ReadableStream({ start(stream) { window.stream = stream; } }));
            }
            const found = Object.entries(window.answers).find(([part]) => String(url).includes(part));
            const body = JSON.stringify({ user: "vera", items: found?.[1] ?? [] });
            return new Response(body, { status: window.answerStatus });
        };
        window.visit = async (hash) => {
            localStorage.setItem("lodestone-session", "prepared");
            window.stream = null;
            location.hash = hash;
            while (!window.stream) await new Promise(requestAnimationFrame);
        };
        window.report = (count, total = count, more = {}, serving = 1) => {
            const time = new Date().toISOString();
            const clusters = Array.from({ length: count }, (_, i) => ({
                namespace: "default", name: `c${String(i).padStart(3, "0")}`, state: "OK", phase: "Running",
                provider: "Local", version: "3.5.0", votingMembers: 3, readyMembers: 3, observedTime: time,
                backup: { scheduled: true, logged: true, loggedFrom: "2020-01-01T00:00:00Z", recoverableTo: time },
                loss: { extent: "Recent", keptUntil: time, source: "ChangeLog" },
                ...more,
            }));
            const report = { time, summary: { clusters: total, members: 9, serving }, clusters };
            window.stream.enqueue(new TextEncoder().encode(`${JSON.stringify({ type: "REPORT", report })}\\n`));
        };
        window.press = (key) => document.getElementById("main").dispatchEvent(
            new KeyboardEvent("keydown", { key, bubbles: true, cancelable: true }));
        """

    @Test("Pages keep their place and their figures, and claim nothing that is not known")
    func pages() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await Browser.run { browser in
                let checks: [(Browser) async throws -> Void] = [
                    Self.checkRules, Self.checkPlace, Self.checkUsers, Self.checkFailures, Self.checkSteps,
                    Self.checkWrites, Self.checkRemedy, Self.checkFigures, PreparedPages.checkCharts,
                    PreparedPages.checkRollout, PreparedPages.checkVersions,
                ]
                for check in checks {
                    try await browser.open("about:blank")
                    try await browser.open("\(fixture.url)/ui/")
                    try await browser.wait(for: "Or enter a token")
                    try await browser.run(Self.stage)
                    try await check(browser)
                    try await browser.run("localStorage.clear()")
                    let errors = try await browser.log().filter { $0.contains("Uncaught") }
                    #expect(errors.isEmpty, "\(errors)")
                }
            }
        }
    }

    /// Runs the body of a function that has the exports of a module as `page`.
    private static func use(_ module: String, _ script: String, _ browser: Browser) async throws -> Value {
        try await browser.run(
            "return import(new URL('\(module)', document.baseURI).href).then(async (page) => { \(script) })")
    }

    /// Only the commands of a remedy's steps can be copied, whatever its texts contain.
    private static func checkRemedy(_ browser: Browser) async throws {
        let commands = try await use(
            "parts.js",
            """
            const nodes = page.remedy([{ text: "Check `a`, run ", command: ["ls", "a b"], line: "ls 'a b'" }, { text: " `b`." }]);
            return nodes.flat().filter((node) => node instanceof Node).map((node) => node.querySelector("code").textContent);
            """, browser)
        #expect(commands == ["ls 'a b'"])
    }

    /// An old check and a missing count are unknown, an accepted finding is a notice, and long names stay distinct.
    private static func checkFigures(_ browser: Browser) async throws {
        try await browser.run(
            """
            window.answers["/etcdinspections?"] = [{ metadata: { name: "c" }, spec: { type: "Checkup" }, status: {
                checks: [{ name: "raft", verdict: "Healthy", message: "0 writes wait" }],
                connections: [{ member: "c000-0", message: "its machine is silent" }],
            } }];
            window.answers["/report?since"] = [{ label: "Warning", message: "slow", time: "2026-12-18T10:00:00Z" },
                { label: "Change", message: "resized", time: "2026-12-18T11:00:00Z" }];
            return visit("#/clusters/default/c000");
            """)
        try await browser.run(
            """
            report(1, 1, { inspections: [{ name: "c", type: "Checkup", verdict: "Unknown", stale: true }],
                findings: [{ code: "Late", severity: "Warning", message: "open" },
                    { code: "Old", severity: "Warning", message: "old",
                        accepted: { code: "Old", reason: "<b>soon</b>", until: "2027-03-31" } }] });
            """)
        try await browser.wait(for: "0 writes wait")
        let texts = try await browser.run(
            """
            const all = (selector) => [...document.querySelectorAll(selector)].map((one) => one.innerText);
            return [all(".checks .state"), all("[aria-label=Connections] td"), all(".events .text"),
                all(".findings h2"), all(".notices .accepted")];
            """)
        #expect(
            texts == [
                ["Unknown"], ["unknown", "its machine is silent"], ["resized", "slow"], ["open"],
                ["Accepted until 2027-03-31: <b>soon</b>"],
            ])
        let names = try await use(
            "keytree.js",
            """
            const [a, b] = ["a", "b"].map((one) => `${"k".repeat(500)}${one}${"k".repeat(500)}`);
            return [page.shorten(a, b) !== page.shorten(b, a), page.shorten(a, b).length < 300];
            """, browser)
        #expect(names == [true, true])
        let document = try await use(
            "yaml.js", #"return page.yaml({ a: ["no", "1e3", "x: y", { b: {}, c: [1, null] }], "": "two\nlines" })"#,
            browser)
        #expect(
            document == #"""
                a:
                  - "no"
                  - "1e3"
                  - "x: y"
                  - b: {}
                    c:
                      - 1
                      - null
                "": "two\nlines"

                """#)
    }

    private static func checkRules(_ browser: Browser) async throws {
        let times = try await use(
            "time.js",
            """
            const near = Date.parse("2026-12-18T10:00:00Z");
            return ["2026-12-18 14:49:29", "2026-12-18T14:49Z", "14:49:29", "2026-12-18 16:49:29 +02:00", "2026-12-18",
                "2026-12-18 14:49:29 UTC", "yesterday", "25:00", ""].map((text) => {
                const time = page.readTime(text, near);
                return time && new Date(time).toISOString().slice(0, 19);
            });
            """, browser)
        #expect(
            times == [
                "2026-12-18T14:49:29", "2026-12-18T14:49:00", "2026-12-18T14:49:29", "2026-12-18T14:49:29",
                "2026-12-18T00:00:00", "2026-12-18T14:49:29", .null, .null, .null,
            ])
        let losses = try await use(
            "recovery.js",
            """
            const keptUntil = "2026-12-18T14:00:00Z";
            return [
                undefined, { extent: "Everything" }, { extent: "NotServing" },
                { extent: "Recent", keptUntil, stoppedTime: keptUntil, revisions: 47 },
            ].map((loss) => page.lossOf({ loss }).textContent);
            """, browser)
        #expect(losses == ["unknown", "everything", "standby", "≥ 47 revisions"])
        let ranks = try await use(
            "recovery.js",
            """
            const rank = (keptUntil, logged) =>
                page.lossRank({ loss: { extent: "Recent", keptUntil, source: logged ? "ChangeLog" : "Backup" } });
            const [early, late] = ["2026-12-18T14:00:00Z", "2026-12-18T15:00:00Z"];
            return [rank(early, true) === rank(late, true), rank(early) < rank(late), rank(late) < rank(early, true)];
            """, browser)
        #expect(ranks == [true, true, true])
        let members = try await use(
            "cluster.js",
            """
            return [...["Consistent", "Diverged", "Unknown", undefined].map((one) => page.sameData(one)[0]),
                page.memberState("Stopped", "Hibernated"), page.memberState("Stopped", "Degraded")];
            """, browser)
        #expect(members == ["=", "≠", "?", "?", "Hibernated", "Critical"])
        let oldest = try await use(
            "changes.js",
            """
            const read = async ({ revision }) => {
                if (revision < 40) throw Object.assign(new Error("compacted"), { status: 410 });
                return { text: "limits: 1" };
            };
            const [list] = page.changes({ revision: 50, history: [{ version: 7, modRevision: 10 }] }, read);
            list.querySelector("button").click();
            while (!list.querySelector("p, pre")) await new Promise(requestAnimationFrame);
            return list.querySelector("p, pre").textContent;
            """, browser)
        #expect(oldest == "The version before it is no longer stored.")
    }

    /// A long list keeps its place when the connection returns and when a cluster was opened; keys move in it.
    private static func checkPlace(_ browser: Browser) async throws {
        try await browser.run("return visit('#/?q=c')")
        try await browser.run("report(150)")
        let rows = "return document.querySelector('.list')?.getAttribute('aria-rowcount')"
        try await eventually("all clusters are listed") { try await browser.run(rows) == "151" }
        try await browser.run("document.querySelector('.list').scrollTop = 900")
        try await eventually("the rows at the new place are drawn") {
            try await browser.run("return Boolean(document.querySelector('.list [href$=c035]'))") == true
        }
        try await browser.run("report(100, 150, {}, 7)")
        try await browser.wait(for: "7 of 9 voting members serve")
        #expect(try await browser.run(rows) == "151")
        #expect(try await browser.run("return document.querySelector('.list').scrollTop") == 900)
        try await browser.run("report(150)")
        try await browser.wait(for: "1 of 9 voting members serve")

        try await browser.run("document.querySelector('.list [href$=c035]').click()")
        try await eventually("the list is closed") {
            try await browser.run("return document.querySelector('.list') === null") == true
        }
        try await browser.run("press('Escape')")
        try await eventually("the list is at its former place") {
            try await browser.run("report(150); return document.querySelector('.list')?.scrollTop") == 900
        }
        #expect(try await browser.run("return location.hash") == "#/?q=c")
        #expect(try await browser.run("press('j'); return document.activeElement.innerText") == "c035")
        #expect(try await browser.run("return printListeners") == 0)
    }

    /// The page of the fleet shows neither a part of it nor the fleet of the former user.
    private static func checkUsers(_ browser: Browser) async throws {
        let title = "return document.querySelector('h1')?.innerText"
        try await browser.run("return visit('#/')")
        try await browser.run("report(150)")
        try await browser.wait(for: "150 clusters")
        try await browser.run("return visit('#/clusters/default/c000/keys')")
        try await browser.run("report(1)")
        try await eventually("the report of the cluster has arrived") {
            try await use("feed.js", "return page.feed.clusters.size", browser) == 1
        }
        try await browser.run("return visit('#/')")
        #expect(try await browser.run(title) != "1 cluster")
        try await browser.run("report(150)")
        try await browser.wait(for: "150 clusters")
        try await browser.run(
            "[...document.querySelectorAll('button')].find((one) => one.innerText === 'Log out').click()")
        try await browser.wait(for: "Or enter a token")
        try await browser.run("return visit('#/?q=c')")
        #expect(try await browser.run(title) == "0 clusters")
    }

    /// Records stay when a request fails, with a remark; a time that cannot be read changes nothing.
    private static func checkFailures(_ browser: Browser) async throws {
        try await browser.run(
            """
            window.answers["/report?since"] = [
                { label: "Change", message: "the first event", time: new Date().toISOString() }];
            return visit("#/clusters/default/c000");
            """)
        try await browser.run("report(1)")
        try await browser.wait(for: "the first event")
        try await browser.run("window.answerStatus = 503; report(1, 1, { phase: 'Degraded' })")
        try await browser.wait(for: "Some records on this page are from")
        #expect(try await browser.text.contains("the first event"))
        try await browser.run(
            """
            const field = document.getElementById("moment");
            field.value = "yesterday";
            field.dispatchEvent(new Event("change"));
            """)
        try await browser.wait(for: #""yesterday" is not a time from"#)
        try await browser.run("return visit('#/migrations/default/m')")
        try await browser.wait(for: "The controller responded with status 503.")
        #expect(!(try await browser.text.contains("does not exist")))
    }

    /// The steps of a migration have names of their own, and the cut-over needs a typed one.
    private static func checkSteps(_ browser: Browser) async throws {
        try await browser.run(
            """
            window.answers["/etcdmigrations?"] = [{
                metadata: { name: "m", namespace: "default", generation: 1 }, status: { phase: "Ready" },
                spec: { sourceRef: { name: "orders" }, destinationRef: { name: "orders-2" }, method: "Exact" },
            }];
            return visit("#/migrations/default/m");
            """)
        try await browser.wait(for: "Cancel the migration…")
        try await browser.run(
            "[...document.querySelectorAll('button')].find((one) => one.innerText === 'Approve…').click()")
        try await browser.wait(for: "To confirm, type orders")
    }
}
