import Model
import TestSupport
import Testing

/// An etcd that runs elsewhere, in a real browser: imported with the form, read in the past, and partly restored.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Browser.isInstalled, "Chromium is not installed"))
struct DashboardImportTests {
    private static let hostile: String = DashboardTests.hostile
    private static let page: String = "#/clusters/default/prod"

    @Test("The form imports a cluster with TLS, and its timeline brings deleted keys back and undoes that")
    func importAndRestore() async throws {
        let certificates = try TLSFixture()
        try await withRealEtcd(tls: certificates.server) { etcd in
            try await etcd.etcdctl("put", "/app/\(Self.hostile)", "limits: 1")
            try await etcd.etcdctl("put", "/app/shop/cart", "three pears")
            try await ControllerFixture.run { fixture, _ in
                try await Browser.run { browser in
                    try await browser.open(fixture.succeed("ui", "--print").filter { !$0.isNewline })
                    try await browser.wait(for: "No cluster exists yet.")
                    try await Self.checkImport(browser, fixture, etcd, certificates.server)
                    try await Self.checkPast(browser, fixture, etcd)
                    try await Self.checkRestore(browser, etcd)
                    try await Self.checkTimeline(browser, fixture)
                    try await etcd.kill(0)
                    try await Self.checkCreation(browser, fixture)
                    try await Self.checkOutage(browser)
                    #expect(try await browser.run("return window.hostile ?? 'unchanged'") == "unchanged")
                    // The browser itself logs each refused request.
                    let log = try await browser.log()
                    #expect(log.allSatisfy { $0.contains("status of 422") }, "\(log)")
                }
            }
        }
        withExtendedLifetime(certificates) {}
    }

    /// Enters a text into the field that a selector finds, as a user who then leaves the field.
    private static func enter(_ text: String, into selector: String, _ browser: Browser) async throws {
        let script = """
            const field = document.querySelector(arguments[0]);
            if (field) field.value = arguments[1];
            for (const name of ["input", "change"]) field?.dispatchEvent(new Event(name, { bubbles: true }));
            return Boolean(field);
            """
        try await eventually("the page has \(selector)") {
            try await browser.run(script, .string(selector), .string(text)) == true
        }
    }

    /// Waits until the element that a selector finds shows a text.
    private static func wait(for text: String, in selector: String, _ browser: Browser) async throws {
        try await eventually("\(selector) shows \"\(text)\"", timeout: .seconds(30), poll: .milliseconds(200)) {
            let shown = try await browser.run(
                "return document.querySelector(arguments[0])?.innerText", .string(selector))
            guard shown.string?.contains(text) != true else { return true }
            throw TestSupportError("It shows: \(shown)")
        }
    }

    /// Problems stand at their fields, and the record is that of `lodestone import`.
    private static func checkImport(
        _ browser: Browser, _ fixture: ControllerFixture, _ etcd: RealEtcd, _ tls: RealEtcd.TLS
    ) async throws {
        let client = try #require(tls.client)
        let printed = try await fixture.succeed(
            "import", "prod", "--endpoints", etcd.endpoints[0], "--cacert", tls.authority, "--cert", client.certificate,
            "--key", client.key, "--dry-run", "-o", "json")
        let expected = try #require(try Value(json: Array(printed.utf8))["items"]?.array)

        try await browser.run("document.querySelector('.head [href$=import]').click()")
        try await enter("prod", into: "#field-name", browser)
        try await enter("https://without-port", into: "#field-endpoints", browser)
        try await enter(try #require(readTextFile(client.certificate)), into: "#field-certificate", browser)
        // A file as an editor of Windows saves it.
        try await browser.run(
            """
            const text = `\\ufeff${arguments[0].replaceAll("\\n", "\\r\\n")}`, files = new DataTransfer();
            files.items.add(new File([Uint16Array.from(text, (c) => c.charCodeAt(0))], "ca.crt"));
            const picker = document.querySelector("[type=file]");
            picker.files = files.files;
            picker.dispatchEvent(new Event("change"));
            """, .string(try #require(readTextFile(tls.authority))))
        try await browser.wait(for: "ca.crt: hidden")
        try await DashboardTests.press("Import…", browser)
        try await wait(for: "needs its key", in: "#field-key-problem", browser)
        try await enter(try #require(readTextFile(client.key)), into: "#field-key", browser)
        try await DashboardTests.press("Import…", browser)
        try await wait(for: "is not a client URL", in: "#field-endpoints-problem", browser)
        try await enter(etcd.endpoints[0], into: "#field-endpoints", browser)
        try await DashboardTests.press("Import…", browser)
        try await wait(for: "The controller connects to", in: "dialog[open]", browser)
        #expect(try await fixture.records(Secret.self).isEmpty, "Nothing is written before the question.")
        try await DashboardTests.press("Unlock changes", browser)
        try await DashboardTests.press("Import", browser)
        try await wait(for: "Imported", in: ".title", browser)

        let cluster = try await fixture.waitForCluster("prod")
        var decoding = Decoding()
        #expect(cluster.spec == EtcdClusterSpec.decode(try #require(expected.last?["spec"]), &decoding))
        let secret = try #require(try await fixture.record(Secret.self, "prod-import"))
        #expect(secret.metadata.labels.encoded == expected.first?[path: "metadata", "labels"])
        try await wait(for: "of 2 GiB in use", in: ".checks", browser)
        try await wait(for: "2.0 GiB", in: ".bar + .figures", browser)
    }

    /// The timeline leads to the keys of a time, and to what has changed since.
    private static func checkPast(_ browser: Browser, _ fixture: ControllerFixture, _ etcd: RealEtcd) async throws {
        try await wait(for: "Show the changes since", in: ".recovery", browser)
        let links = try await browser.run("return [...document.querySelectorAll('.some a')].map((one) => one.hash)")
        let (keys, changes) = (try #require(links.array?.first), try #require(links.array?.last))
        let text = try #require(changes.string?.split(separator: "=").last).replacing("%3A", with: ":")
        let time = try #require(Timestamp(String(text)))
        try await eventually("the chosen second is over") { Timestamp.now > time + .seconds(1) }
        try await etcd.etcdctl("put", "/app/\(hostile)", "limits: 2")
        try await etcd.etcdctl("del", "/app/shop/cart")
        try await eventually("the change log has the deletion", timeout: .seconds(30), poll: .seconds(1)) {
            try await fixture.lodestone("changes", "prod", "--since", String(text)).output.contains("/app/shop/cart")
        }

        try await browser.run("location.hash = arguments[0]", keys)
        try await wait(for: hostile, in: ".tree", browser)
        try await DashboardTests.press("shop/", browser)
        try await DashboardTests.press("cart", browser)
        try await wait(for: "three pears", in: ".value", browser)

        try await browser.run("location.hash = arguments[0]", changes)
        try await browser.wait(for: "2 keys: 1 changed, 1 deleted")
        try await DashboardTests.press("Changed", browser)
        try await wait(for: "limits: 1", in: ".changed .removed", browser)
        try await wait(for: "limits: 2", in: ".changed .added", browser)
    }

    /// A restore creates what is missing, overwrites only after the name was typed, and can be undone.
    private static func checkRestore(_ browser: Browser, _ etcd: RealEtcd) async throws {
        func values() async throws -> [Substring] {
            try await etcd.etcdctl("get", "/app/", "--prefix", "--print-value-only").split(separator: "\n")
        }
        try await browser.run("document.querySelector('.choose [type=checkbox]').click()")
        try await DashboardTests.press("Restore to the start", browser)
        try await wait(for: "Create: 1 key", in: "dialog[open]", browser)
        try await wait(for: "Leave (differs): 1 key", in: "dialog[open]", browser)
        try await enter("overwrite", into: "dialog[open] select", browser)
        try await wait(for: "Change: 1 key", in: "dialog[open]", browser)
        #expect(try await browser.run("return document.querySelector('dialog[open] [type=submit]').disabled") == true)
        #expect(try await values() == ["limits: 2"])
        try await enter("prod", into: "dialog[open] input", browser)
        try await DashboardTests.press("Restore", browser)
        try await wait(for: "Wrote 2 keys to prod", in: "dialog[open]", browser)
        #expect(try await values() == ["limits: 1", "three pears"])

        try await DashboardTests.press("Undo…", browser)
        try await wait(for: "Delete: 1 key", in: "dialog[open]", browser)
        try await DashboardTests.press("Undo", browser)
        try await wait(for: "Deleted: 1 key", in: "dialog[open]", browser)
        #expect(try await values() == ["limits: 2"])
        try await DashboardTests.press("Close", browser)

        try await browser.run("location.hash = arguments[0]", .string("\(page)/keys?key=/app/shop/cart"))
        try await wait(for: "This key was deleted", in: ".value", browser)
        try await browser.run("document.querySelectorAll('[role=tab]')[1].click()")
        try await wait(for: "deleted", in: ".versions", browser)
        try await browser.run("location.hash = arguments[0]", .string("\(page)/logs"))
        try await browser.wait(for: "does not have their logs")
    }

    /// A click and a key on the lane of a copy give commands, and that of its oldest time restores the oldest state.
    private static func checkTimeline(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        let copy: Value = [
            "name": "offsite", "storage": ["type": "Directory", "path": .string(fixture.file("second"))],
        ]
        try await fixture.patch(
            EtcdCluster.self, "prod", ["spec": ["backup": ["copies": [copy], "encryption": ["enabled": false]]]])
        try await browser.run("location.hash = '#/backups'")
        try await browser.wait(for: "offsite: Copied", timeout: .seconds(120))
        try await wait(for: "Off", in: ".self", browser)
        try await browser.run("location.hash = arguments[0]", .string(page))
        let script = """
            const lane = document.querySelector("[aria-label^='Copy offsite']");
            if (!lane?.querySelector(".any")) return null;
            const read = () => document.querySelector(".recovery .command code").textContent;
            lane.dispatchEvent(new PointerEvent("pointerdown", { clientX: lane.getBoundingClientRect().right }));
            const clicked = read();
            document.activeElement.dispatchEvent(new KeyboardEvent("keydown", { key: "Home" }));
            return [clicked, read()];
            """
        try await eventually("the copy has a span", timeout: .seconds(120), poll: .milliseconds(500)) {
            try await browser.run(script) != .null
        }
        let commands: [String] = try await browser.run(script).array?.compactMap(\.string) ?? []
        try #require(Set(commands).count == 2, "\(commands)")
        try await fixture.succeed(
            all: commands[1].split(separator: " ").dropFirst().map(String.init) + ["--size", "1"])
        #expect(try await fixture.succeed("value", "prod-restored", "/app/shop/cart").contains("three pears"))
    }

    /// Without its member, the page shows the recovery and its command right below the members.
    private static func checkOutage(_ browser: Browser) async throws {
        try await browser.run("location.hash = arguments[0]", .string(page))
        try await wait(for: "lodestone recover prod --here", in: ".members + .recovery", browser)
        try await wait(for: "Any point in time from", in: ".recovery", browser)
    }

    /// A created cluster runs, and shows its connections and the log of its member.
    private static func checkCreation(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await browser.run("location.hash = '#/create'")
        try await enter("orders", into: "#field-name", browser)
        try await enter(EtcdNumber.v3_4, into: "#field-version", browser)
        try await enter("1", into: "#field-size", browser)
        try await enter("much", into: "#field-quota", browser)
        try await DashboardTests.press("Create…", browser)
        try await wait(for: "is not a size", in: "#field-quota-problem", browser)
        try await enter("1Gi", into: "#field-quota", browser)
        try await browser.run("for (const id of ['log', 'drill']) document.getElementById(`field-${id}`).click()")
        try await DashboardTests.press("Create…", browser)
        try await wait(for: "The controller starts 1 member", in: "dialog[open]", browser)
        try await DashboardTests.press("Create", browser)
        let spec = try await fixture.waitForCluster("orders").spec
        #expect(spec.tls?.automatic == true && spec.storage.quota == .gibibytes(1) && spec.backup?.log == nil)
        // Findings decide about the exit code.
        _ = try await fixture.lodestone("inspect", "orders", "checkup")
        try await wait(for: "127.0.0.1", in: ".clients", browser)

        try await browser.run("document.querySelector('.pages [href$=logs]').click()")
        try await wait(for: "became leader", in: ".log", browser)
        try await enter("warn", into: "[aria-label=Level]", browser)
        #expect(!(try await browser.text).contains("became leader"))
    }
}
