import Model
import TestSupport
import Testing

/// The charts and the pages of rollouts and versions, on the stage of `DashboardTests`.
enum PreparedPages {
    private static let patience: Duration = .seconds(120)

    /// Gaps are no lines, one cursor moves in all charts, and the fleet asks once for all its rows.
    static func checkCharts(_ browser: Browser) async throws {
        try await browser.run(
            """
            const start = Math.floor(Date.now() / 6e4) * 6e4 - 3 * 6e4, at = (i) => new Date(start + i * 6e4).toISOString();
            window.answers["/trends"] = [{ namespace: "default", cluster: "c000", start: at(0), step: "1m",
                series: { size: [1024, null, 0, 4096], used: [512, null, 0, 2048], latency: [0.002, null, 0.03, 0.004] },
                marks: [{ time: at(2), end: at(2), cause: "Version", message: arguments[0] }] }];
            window.answers.etcdclusters = [{ metadata: { name: "c000", namespace: "default", creationTimestamp: at(0) },
                spec: { resources: { memory: "1Gi" }, autopilot: { mode: "Apply" } },
                status: { autopilot: { settings: { memory: "2Gi" }, declared: { memory: "1Gi" },
                    advice: [{ subject: "Size", message: "grow to 5", patch: '{"spec":{"size":5}}' }] } } }];
            const answer = window.fetch;
            window.questions = [];
            window.fetch = (url, options) => {
                if (String(url).endsWith("/trends")) window.questions.push(JSON.parse(options.body).clusters.split(","));
                return answer(url, options);
            };
            const more = { members: [{ name: "c000-0" }], learners: [{ name: "c000-learner-0", phase: "Running" }] };
            // The stream continues, as that of a controller does.
            setInterval(() => window.stream && window.report(3, 3, more), 500);
            return window.visit("#/clusters/default/c000");
            """, .string(DashboardTests.hostile))
        for text in [
            "One value for each 1 min", "c000-learner-0", "grow to 5", "Memory limit, from the autopilot",
            "Whether the limits are enforced is not known",
        ] {
            try await browser.wait(for: text, timeout: patience)
        }
        try await eventually("the gap divides the line", timeout: patience) {
            try await browser.run("return document.querySelector('.series.first')?.getAttribute('d').split('M').length")
                == 3
        }
        let readings = try await browser.run(
            """
            const grid = document.querySelector(".charts");
            const read = () => [0, 2].map((i) => grid.children[i].querySelector(".legend b").textContent).join();
            const press = (key) => (grid.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true })), read());
            const seen = ["Home", "ArrowRight", "ArrowRight"].map(press);
            seen.push(document.querySelector(".readout").textContent.split(". ")[1], press("Escape"), location.hash);
            const { left } = grid.children[4].getBoundingClientRect();
            grid.children[4].dispatchEvent(new PointerEvent("pointermove", { clientX: left + 60 }));
            return [...seen, read()];
            """)
        #expect(
            readings == [
                "1.0 KiB,2 ms", "unknown,unknown", "0 B,30 ms", .string("Version: \(DashboardTests.hostile)"),
                "4.0 KiB,4 ms", "#/clusters/default/c000", "1.0 KiB,2 ms",
            ])
        try await browser.run("return window.visit('#/')")
        try await eventually("one row has a sparkline, and two have none", timeout: patience) {
            try await browser.run(
                "return ['svg', '.aside'].map((one) => document.querySelectorAll(`.spark ${one}`).length)") == [1, 2]
        }
        #expect(
            try await browser.run("return window.questions[0]") == ["default/c000", "default/c001", "default/c002"])
    }

    /// A stopped rollout says why, and each state offers the changes that fit it.
    static func checkRollout(_ browser: Browser) async throws {
        try await browser.run(
            """
            window.answers.etcdrollouts = [{ metadata: { name: "r", namespace: "default", uid: "u", generation: 1 },
                spec: { change: { version: "3.5.30" }, waves: [{ name: "canary", soak: "10m" }], approved: ["first"] },
                status: { phase: "Stopped", wave: "canary", counts: { changed: 1 },
                    stop: { number: 2, cluster: "default/c000", message: "reads take 48 ms", reason: "Slower" },
                    waves: [{ name: "canary", clusters: [{ name: "default/c000", state: "Changed" }] }] } }];
            setInterval(() => window.stream && window.report(1), 500);
            return window.visit("#/rollouts/default/r");
            """)
        for text in ["reads take 48 ms", "Caused the stop", "soak 10 min"] {
            try await browser.wait(for: text, timeout: patience)
        }
        let offers = try await browser.run(
            """
            const [{ spec, status }] = window.answers.etcdrollouts;
            return import(new URL("rollouts.js", document.baseURI).href).then((page) =>
                [{}, { phase: "Waiting", reason: "ApprovalNeeded" }, { phase: "Completed" }].map((more) =>
                    page.rolloutActions({ spec, status: { ...status, ...more } })
                        .map(({ verb, fields }) => verb === "revert" ? verb : JSON.stringify(fields)).join(" ")));
            """)
        #expect(
            offers == [
                #"{"paused":false,"acceptedStop":2} {"aborted":true} revert"#,
                #"{"approved":["first","canary"]} {"paused":true} {"aborted":true} revert"#, "revert",
            ])
    }

    /// A release whose defects are not known is not shown as good.
    static func checkVersions(_ browser: Browser) async throws {
        let states = try await browser.run(
            """
            return import(new URL("versions.js", document.baseURI).href).then((page) => [
                {}, { unlisted: true }, { defects: [{ severity: "high", possibleClusters: 1 }] },
                { defects: [{ severity: "critical", clusters: 1 }] }, { unsupported: true },
            ].map(page.releaseState));
            """)
        #expect(states == ["OK", "Unknown", "Unknown", "Attention", "Attention"])
    }
}
