import Model
import TestSupport
import Testing

/// Changes from the dashboard: what a user can do, what the dialogs say, and how the work ends.
extension DashboardTests {
    /// Chooses a button by the start of its text, in the open dialog if there is one.
    static func press(_ text: String, _ browser: Browser) async throws {
        let script = """
            const place = document.querySelector("dialog[open]") ?? document;
            const button = [...place.querySelectorAll("button")].find((one) =>
                one.innerText.startsWith(arguments[0]) && !one.disabled && one.checkVisibility());
            button?.click();
            return Boolean(button);
            """
        try await eventually("the button \"\(text)\" can be used", timeout: .seconds(15)) {
            try await browser.run(script, .string(text)) == true
        }
    }

    /// An administrator backs up a cluster and moves its leader, and the page follows both to their end.
    static func checkChanges(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await browser.run("location.hash = '#/clusters/default/orders'")
        try await press("Back up", browser)
        try await browser.wait(for: "The members keep serving.")
        // Changes are locked at first: the same button unlocks them.
        try await press("Unlock changes", browser)
        let requested = try await fixture.records(EtcdBackup.self).filter {
            $0.metadata.labels[EtcdBackup.scheduledLabel] == nil
        }
        #expect(requested.isEmpty, "A locked page changes nothing.")
        try await press("Back up", browser)
        try await browser.wait(for: "is stored and verified")

        try await press("More changes", browser)
        try await press("Schedule backups", browser)
        try await browser.run(
            """
            const field = document.querySelector("dialog[open] input");
            field.value = "2h";
            for (const name of ["input", "change"]) field.dispatchEvent(new Event(name));
            """)
        try await browser.wait(for: "a backup every 2h")
        try await press("Change", browser)
        try await eventually("the record has the new interval", timeout: .seconds(20)) {
            try await fixture.record(EtcdCluster.self, "orders")?.spec.backup?.interval == .seconds(7200)
        }
        #expect(try await fixture.record(EtcdCluster.self, "orders")?.spec.backup?.log != nil)

        let before = try #require(try await fixture.record(EtcdCluster.self, "orders")).status
        let next = try #require(before.members.first { $0.name != before.leader }?.name)
        try await press("More changes", browser)
        try await press("Move the leader", browser)
        try await browser.run(
            """
            const field = document.querySelector("dialog[open] select");
            field.value = arguments[0];
            field.dispatchEvent(new Event("change"));
            """, .string(next))
        try await press("Move", browser)
        try await browser.wait(for: "\(next) leads")
        try await eventually("the record names the new leader", timeout: .seconds(20)) {
            try await fixture.record(EtcdCluster.self, "orders")?.status.leader == next
        }
    }

    /// A deletion needs the typed name, and a refusal has the words of admission.
    static func checkRefusals(_ browser: Browser) async throws {
        try await browser.run("location.hash = '#/clusters/default/orders'")
        let isBlocked = "return document.querySelector('dialog[open] button[type=submit]').disabled"
        try await press("More changes", browser)
        try await press("Delete", browser)
        try await browser.wait(for: "3 members")
        #expect(try await browser.run(isBlocked) == true)
        try await press("Cancel", browser)
        try await press("More changes", browser)
        try await press("Compact", browser)
        try await browser.run(
            """
            const field = document.querySelector("dialog[open] input");
            field.value = "0s";
            field.dispatchEvent(new Event("change"));
            """)
        try await browser.wait(for: "keep must be longer than 0s")
        #expect(try await browser.run(isBlocked) == true)
        try await press("Cancel", browser)
        // The browser itself logs each refused request.
        let log = try await browser.log()
        #expect(log.allSatisfy { $0.contains("status of 422") }, "\(log)")
    }

    /// The machine of the controller is cordoned and used again.
    static func checkMachines(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await browser.run("location.hash = '#/machines'")
        try await press("Cordon", browser)
        try await press("Cordon", browser)
        try await browser.wait(for: "Cordoned")
        #expect(try await fixture.record(EtcdHost.self, "local")?.spec.unschedulable == true)
        try await press("Uncordon", browser)
        try await press("Uncordon", browser)
        try await browser.wait(for: "Ready")
        // "Ready" is also the title of a column, so the request may still be on its way.
        try await fixture.wait(for: EtcdHost.self, "local", until: "is uncordoned") { !$0.spec.unschedulable }
    }

    /// A cluster is stopped after its name was typed, and started again.
    static func checkRest(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await browser.open("about:blank")
        try await browser.open(fixture.succeed("ui", "--print").filter { !$0.isNewline })
        try await browser.wait(for: "3 of 3 voting members serve", timeout: .seconds(60))
        try await browser.run("location.hash = '#/clusters/default/orders'")
        try await press("More changes", browser)
        try await press("Hibernate", browser)
        try await press("Unlock changes", browser)
        try await browser.run(
            """
            const field = document.querySelector("dialog[open] input");
            field.value = "orders";
            field.dispatchEvent(new Event("input"));
            """)
        try await press("Hibernate", browser)
        try await browser.wait(for: "Hibernated", timeout: .seconds(60))
        #expect(fixture.members.isEmpty)
        try await press("More changes", browser)
        try await press("Wake", browser)
        try await press("Wake", browser)
        // An earlier event on the page can have the same words.
        try await fixture.waitForCluster("orders")
        try await browser.wait(for: "3 of 3 voting members serve", timeout: .seconds(60))
    }

    /// A migration begins from the page of its source, and its own page follows it.
    static func checkMigration(_ browser: Browser, _ fixture: ControllerFixture) async throws {
        try await press("More changes", browser)
        try await press("Migrate", browser)
        try await browser.run(
            """
            const field = [...document.querySelectorAll("dialog[open] select")].at(-1);
            field.value = "1";
            field.dispatchEvent(new Event("change"));
            """)
        try await press("Migrate", browser)
        try await browser.wait(for: "orders-to-orders-2")
        try await eventually("the migration is ready", timeout: .seconds(90)) {
            try await fixture.record(EtcdMigration.self, "orders-to-orders-2")?.status.phase == .ready
        }
        try await browser.wait(for: "Approve")
    }

    /// A user who may only read learns which right is missing.
    static func checkViewer(_ browser: Browser) async throws {
        try await browser.run("location.hash = '#/clusters/default/orders'")
        try await press("Back up", browser)
        try await browser.wait(for: "You need the right to create etcdbackups in the namespace default.")
        try await eventually("the timeline names the right to restore keys") {
            try await browser.run("return document.querySelector('.some .act:last-of-type')?.title")
                == "You need the right to create etcdclusters/restore in the namespace default."
        }
        #expect(try await browser.run("return document.querySelector('dialog')") == .null)
    }
}
