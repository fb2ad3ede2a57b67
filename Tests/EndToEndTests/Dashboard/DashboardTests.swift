import Glibc
import Model
import TestSupport
import Testing
import Transport

/// The dashboard in a real browser, with a real controller and real members.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Browser.isInstalled, "Chromium is not installed"))
struct DashboardTests {
    /// Text that would run as a script if a page took it for markup.
    static let hostile = "<img src=x onerror=window.hostile=1>"

    private static func manifest(of fixture: ControllerFixture, isPaused: Bool) -> String {
        ControllerFixture.manifest(
            "orders",
            more: """
                  paused: \(isPaused)
                  inspections: {health: {interval: 1s}}
                  backup:
                    interval: 1h
                    log: {}
                    storage: {type: Directory, path: "\(fixture.file("backups"))/\(hostile)"}
                """)
    }

    @Test("The dashboard logs in, shows a killed member, and ends with its token")
    func fleet() async throws {
        try await ControllerFixture.run { fixture, _ in
            #expect(try await fixture.apply(Self.manifest(of: fixture, isPaused: false)).status == 0)
            try await fixture.waitForCluster("orders")
            try await Browser.run { browser in
                let address = try await fixture.succeed("ui", "--print").filter { !$0.isNewline }
                try await browser.open(address)
                try await browser.wait(for: "3 of 3 voting members serve")
                #expect(try await browser.run("return location.hash") == "#/")
                try await Self.checkLabels(browser, fixture)
                try await Self.checkCluster(browser)
                try await Self.checkHistory(browser, fixture)
                try await Self.checkChanges(browser, fixture)
                try await Self.checkMachines(browser, fixture)
                try await Self.checkKeys(browser, fixture)
                try await Self.checkLog(browser)
                try await Self.checkRefusals(browser)
                try await Self.checkOtherOrigin(browser, fixture, address)
                try await Self.checkKilledMember(browser, fixture)
                try await Self.checkLog(browser)
                try await Self.checkToken(browser, fixture)
                #expect(try await fixture.apply(Self.manifest(of: fixture, isPaused: false)).status == 0)
                try await Self.checkRest(browser, fixture)
                try await Self.checkMigration(browser, fixture)
                try await Self.checkLog(browser)
            }
        }
    }

    /// The browser has logged nothing: no error, no rejected resource, no advice.
    private static func checkLog(_ browser: Browser) async throws {
        let log = try await browser.log()
        #expect(log.isEmpty, "\(log)")
    }

    /// The filter finds a cluster by a label, as soon as it has the label.
    private static func checkLabels(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await browser.run("location.hash = '#/?q=team=shop'")
        try await browser.wait(for: "No cluster matches the filter.")
        _ = try await fixture.succeed("patch", "ec", "orders", "-p", #"{"metadata": {"labels": {"team": "shop"}}}"#)
        try await eventually("the cluster is listed") {
            try await browser.run("return Boolean(document.querySelector('.c-name a'))") == true
        }
    }

    /// The page of a cluster shows its records, and text in them stays text.
    private static func checkCluster(_ browser: Browser) async throws {
        try await browser.run("document.querySelector('.c-name a').click()")
        try await browser.wait(for: "orders-2")
        try await browser.wait(for: hostile)
        try await browser.wait(for: "Any point in time from")
        try await eventually("the newest entries of the history are listed") {
            try await browser.run("return Boolean(document.querySelector('.events li'))") == true
        }
        try await eventually("a chart has a line", timeout: .seconds(120)) {
            try await browser.run("return Boolean(document.querySelector('.trend .series')?.getAttribute('d'))") == true
        }
        #expect(try await browser.run("return window.hostile ?? 'unchanged'") == "unchanged")
        for (page, text) in [("#/versions", "known defects"), ("#/rollouts", "There is no rollout")] {
            try await browser.run("location.hash = arguments[0]", .string(page))
            try await browser.wait(for: text)
        }
        for page in ["#/backups", "#/migrations", "#/"] {
            try await browser.run("location.hash = arguments[0]", .string(page))
            try await browser.wait(for: page == "#/migrations" ? "No migration is in progress" : "orders")
        }
    }

    /// The history of a cluster and that of the fleet show a change, whose text stays text.
    private static func checkHistory(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        let acceptance: Value = ["code": "NoBackup", "reason": .string(hostile), "until": "2099-01-01"]
        let patch: Value = ["spec": ["acceptedFindings": [acceptance]]]
        try await fixture.succeed("patch", "ec", "orders", "-p", patch.json)
        try await eventually("the history has the change") {
            try await fixture.succeed("report", "--since", "1h", "-o", "html").contains("&lt;img src=x onerror")
        }
        for page in ["#/clusters/default/orders/history?since=1h", "#/history"] {
            try await browser.run(
                "document.querySelector('.history')?.remove(); location.hash = arguments[0]", .string(page))
            try await browser.wait(for: "Figures of each cluster")
            try await browser.wait(for: hostile)
            #expect(try await browser.run("return Boolean(document.querySelector('.lane .sign-change'))") == true)
            #expect(try await browser.run("return document.querySelectorAll('.history img').length") == 0)
        }
        try await browser.run("location.hash = '#/'")
        try await browser.wait(for: "3 of 3 voting members serve")
    }

    /// The same write succeeds from the dashboard and is refused from a page of another port.
    private static func checkOtherOrigin(
        _ browser: Browser, _ fixture: ControllerFixture, _ address: String
    ) async throws {
        let write = """
            const [url, name] = arguments;
            return fetch(url, {
                method: "POST", credentials: "include", mode: url.startsWith(location.origin) ? "cors" : "no-cors",
                headers: {"Content-Type": url.startsWith(location.origin) ? "application/json" : "text/plain",
                    ...(url.startsWith(location.origin)
                        && {"X-Lodestone-Session": localStorage.getItem("lodestone-session")})},
                body: JSON.stringify({metadata: {name}}),
            }).then((answer) => answer.status, (error) => String(error));
            """
        let server = address.prefix { $0 != "#" }.dropLast(4)
        let url = Value.string("\(server)/api/v1/namespaces")
        #expect(try await browser.run(write, url, "own-page") == 201)
        let member = try #require(try await fixture.record(EtcdCluster.self, "orders")?.status.members.first)
        try await browser.open(member.endpoint + "/version")
        _ = try await browser.run(write, url, "other-page")
        let names = try await fixture.succeed("get", "ns", "-o", "name")
        #expect(names.contains("own-page") && !names.contains("other-page"))
        // The browser may log the refusal, which belongs to the other page.
        _ = try await browser.log()
        try await browser.open("\(server)/ui/")
        try await browser.wait(for: "3 of 3 voting members serve")
    }

    /// A member that was killed shows within seconds.
    private static func checkKilledMember(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        // The controller would restart the member at once.
        #expect(try await fixture.apply(manifest(of: fixture, isPaused: true)).status == 0)
        try await fixture.wait(for: EtcdCluster.self, "orders", until: "is paused") {
            $0.status.conditions[.paused] != nil
        }
        kill(try #require(fixture.members.first), SIGKILL)
        try await browser.wait(for: "2 of 3 voting members serve", timeout: .seconds(5))
        #expect(try await browser.run("return document.querySelector('.body .c-state').innerText") != "OK")
        try await eventually("the controller logs the finding", timeout: .seconds(90), poll: .milliseconds(500)) {
            readTextFile(fixture.file("controller.log"))?.contains("has begun code=MembersDownWhilePaused") ?? false
        }
    }

    /// A user logs in with a token, and the page ends when the token is revoked.
    private static func checkToken(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        let binding = """
            apiVersion: lodestone.dev/v1alpha1
            kind: RoleBinding
            metadata: {name: readers}
            spec: {role: viewer, subjects: [{kind: User, name: vera}]}
            """
        #expect(try await fixture.apply(binding).status == 0)
        let token = try await fixture.succeed("token", "create", "vera", "--user", "vera")
        try await browser.run(
            "[...document.querySelectorAll('button')].find((one) => one.innerText === 'Log out').click()")
        try await browser.wait(for: "Or enter a token")
        try await browser.run(
            "document.getElementById('token').value = arguments[0]; document.querySelector('form').requestSubmit()",
            .string(token.filter { !$0.isNewline }))
        try await browser.wait(for: "2 of 3 voting members serve")
        try await browser.wait(for: "vera")
        try await checkViewer(browser)
        try await checkLog(browser)
        try await fixture.succeed("token", "revoke", "vera")
        try await browser.wait(for: "Or enter a token", timeout: .seconds(5))
        // The page can load records before its stream ends, and the browser logs each refused request.
        try await browser.open("about:blank")
        let log = try await browser.log()
        #expect(log.allSatisfy { $0.contains("status of 401") }, "\(log)")
    }
}
