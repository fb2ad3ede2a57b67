import Model
import Testing

@testable import Inspectors

/// The table of etcd's known defects.
struct AdvisoryTableTests {
    /// A version in a cluster, and the defects that matter there.
    struct Case: Sendable, CustomStringConvertible {
        var version: String
        var certain: String
        var possible: String
        var use = AdvisoryUse()

        init(
            _ version: String, _ certain: String, possible: String, _ change: (inout AdvisoryUse) -> Void = { _ in }
        ) {
            (self.version, self.certain, self.possible) = (version, certain, possible)
            use.flags = ["logger": "zap"]
            change(&use)
        }

        var description: String { "\(version) \(use)" }
    }

    @Test("Every entry has releases, a summary in sentences, and conditions that can be judged")
    func entries() {
        #expect(AdvisoryTable.all.count == 120)
        #expect(Set(AdvisoryTable.all.map(\.id)).count == 120)
        for advisory in AdvisoryTable.all {
            #expect(!advisory.releases.isEmpty, "\(advisory.id)")
            #expect(advisory.summary.hasSuffix("."), "\(advisory.id)")
            #expect(advisory.remedy.isEmpty || advisory.remedy.hasSuffix("."), "\(advisory.id)")
            for releases in advisory.releases {
                #expect(releases.fixed.map { $0.line == releases.first.line && $0 > releases.first } ?? true)
            }
        }
    }

    @Test(
        "The advisories of an upgrade name the log, and the step that shortens it",
        arguments: [
            ("3.5.30", "3.5:3.6", "v2-data-blocks-3.6"), ("3.6.14", "3.6:3.7", "old-log-blocks-3.7"),
            ("3.7.1", "3.6:3.7", "old-log-blocks-3.7"),
        ])
    func logOfUpgrades(version: String, upgrade: String, id: String) throws {
        var use = AdvisoryUse()
        use.upgrade = upgrade
        let found = AdvisoryTable.defects(of: try #require(EtcdVersion(version)), in: use).map(\.advisory)
        let advisory = try #require(found.first { $0.id == id })
        #expect(advisory.summary.contains("write-ahead log") && advisory.remedy.contains("--snapshot-count=1"))
    }

    @Test("The defects of a version depend on how the cluster is used", arguments: cases)
    func defects(_ test: Case) throws {
        let version = try #require(EtcdVersion(test.version))
        let found = AdvisoryTable.defects(of: version, in: test.use)
        func names(_ text: String) -> Set<String> { Set(text.split(whereSeparator: \.isWhitespace).map { String($0) }) }
        #expect(Set(found.filter(\.isCertain).map(\.advisory.id)) == names(test.certain))
        #expect(Set(found.filter { !$0.isCertain }.map(\.advisory.id)) == names(test.possible))
    }

    @Test(
        "If members can have other flags than those seen, a defect is possible unless a flag that is seen decides",
        arguments: [
            ("3.5.14", "metrics-port-without-client-check", [:], true, nil),
            ("3.5.14", "metrics-port-without-client-check", [:], false, false),
            ("3.5.14", "metrics-port-without-client-check", ["listen-metrics-urls": "http://10.0.0.1:1"], false, true),
            ("3.4.20", "nil-logger-3.4.20", [:], true, true), ("3.4.20", "nil-logger-3.4.20", [:], false, false),
            ("3.4.20", "nil-logger-3.4.20", ["logger": "zap"], false, nil),
        ] as [(String, String, [String: String], Bool, Bool?)])
    func hiddenFlags(
        version: String, defect: String, flags: [String: String], showsAll: Bool, isCertain: Bool?
    ) throws {
        var use = AdvisoryUse()
        (use.flags, use.showsAllFlags) = (flags, showsAll)
        let found = AdvisoryTable.defects(of: try #require(EtcdVersion(version)), in: use)
        #expect(found.first { $0.advisory.id == defect }?.isCertain == isCertain)
    }

    @Test("The newest releases have no critical defect that a newer one fixes")
    func newest() {
        for line in ReleaseLine.all where line.isSupported {
            let found = AdvisoryTable.defects(of: line.newest, in: AdvisoryUse())
            #expect(!found.contains { $0.advisory.releases(around: line.newest)?.fixed != nil })
            // A remedy that names the newest release must not lead to one before a known fix.
            for releases in AdvisoryTable.all.flatMap(\.releases) where releases.first.line == line.newest.line {
                #expect((releases.fixed ?? line.newest) <= line.newest)
            }
            #expect(line.leastForNext.line == line.newest.line && line.leastForNext <= line.newest)
        }
    }

    private static let cases: [Case] = [
        Case(
            "3.4.23",
            """
            CVE-2023-44487 CVE-2026-33186 check-names-wrong-member defrag-error-panic deleted-keys-still-read
            header-read-without-limit messages-for-another-member no-add-while-one-is-down
            old-leader-revokes-leases peer-follows-redirects peer-lease-body-unbounded renew-confirms-dead-lease
            revision-drops-after-compaction-crash snapshot-directory-not-synced snapshot-while-defrag
            stale-linearizable-reads watcher-count-negative
            """,
            possible: """
                catching-up-watchers-block-writes many-watchers-exhaust-memory progress-ahead-of-events
                role-grant-kills-cluster txn-reads-compacted-revision watch-future-gets-old-events
                watch-goes-back-in-time watch-goroutine-leak watch-loses-events-after-compaction watch-misses-delete
                watch-revision-minus-one
                """
        ) { _ in },
        Case(
            "3.4.23",
            """
            CVE-2023-32082 CVE-2023-44487 CVE-2026-33186 CVE-2026-33343 CVE-2026-33413 CVE-2026-44283
            CVE-2026-73499 alarm-skips-permissions check-names-wrong-member defrag-error-panic
            deleted-keys-still-read header-read-without-limit messages-for-another-member no-add-while-one-is-down
            old-leader-revokes-leases peer-follows-redirects peer-lease-body-unbounded renew-confirms-dead-lease
            revision-drops-after-compaction-crash snapshot-directory-not-synced snapshot-while-defrag
            stale-linearizable-reads tokens-in-log watcher-count-negative
            """,
            possible: """
                catching-up-watchers-block-writes many-watchers-exhaust-memory progress-ahead-of-events
                role-grant-kills-cluster txn-reads-compacted-revision watch-future-gets-old-events
                watch-goes-back-in-time watch-goroutine-leak watch-loses-events-after-compaction watch-misses-delete
                watch-revision-minus-one
                """
        ) { $0.hasAuthentication = true },
        Case(
            "3.5.1",
            """
            CVE-2023-44487 CVE-2026-33186 backend-closed-at-start check-names-wrong-member crash-during-defrag
            defrag-directory-not-synced defrag-error-panic deleted-keys-still-read header-read-without-limit
            health-exclude-only-once index-not-atomic index-overwritten-after-snapshot
            messages-for-another-member no-add-while-one-is-down old-leader-revokes-leases
            peer-follows-redirects peer-lease-body-unbounded removed-leader-stale-read renew-confirms-dead-lease
            revision-drops-after-compaction-crash snapshot-directory-not-synced snapshot-while-defrag
            stale-linearizable-reads watcher-count-negative
            """,
            possible: """
                catching-up-watchers-block-writes many-watchers-exhaust-memory negative-lease-id
                progress-ahead-of-events promotion-lost-in-snapshot promotion-not-stored readonly-txn-nil-panic
                readonly-txn-timeout-panic txn-reads-compacted-revision watch-future-gets-old-events
                watch-goes-back-in-time watch-goroutine-leak watch-loses-events-after-compaction watch-misses-delete
                watch-revision-minus-one watch-store-segfault watch-zero-closed
                """
        ) { _ in },
        Case(
            "3.5.26",
            """
            CVE-2026-33186 check-names-wrong-member defrag-directory-not-synced header-read-without-limit
            no-add-while-one-is-down peer-lease-body-unbounded removed-leader-stale-read
            snapshot-directory-not-synced stale-linearizable-reads
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision
                """
        ) { _ in },
        Case(
            "3.5.26",
            """
            CVE-2026-33186 CVE-2026-33343 CVE-2026-33413 CVE-2026-44283 CVE-2026-73499 alarm-skips-permissions
            check-names-wrong-member defrag-directory-not-synced empty-range-end-bypass
            header-read-without-limit no-add-while-one-is-down peer-lease-body-unbounded
            removed-leader-stale-read snapshot-directory-not-synced stale-linearizable-reads
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision v2-data-blocks-3.6
                """
        ) {
            $0.hasAuthentication = true; $0.upgrade = "3.5:3.6"
        },
        Case(
            "3.6.10",
            """
            check-names-wrong-member defrag-directory-not-synced header-read-without-limit
            no-add-while-one-is-down peer-lease-body-unbounded removed-leader-stale-read
            snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision
                """
        ) { _ in },
        Case(
            "3.6.10",
            """
            CVE-2026-73500 crl-bypass defrag-directory-not-synced header-read-without-limit
            no-add-while-one-is-down peer-lease-body-unbounded snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                """
        ) {
            $0.members = 1; $0.tls = ["client"];
            $0.flags = ["listen-client-http-urls": "https://127.0.0.1:1", "client-crl-file": "/x"]
        },
        Case(
            "3.4.45",
            """
            check-names-wrong-member header-read-without-limit no-add-while-one-is-down peer-lease-body-unbounded
            snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision
                """
        ) { _ in },
        Case(
            "3.5.33",
            """
            check-names-wrong-member defrag-directory-not-synced removed-leader-stale-read
            snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision
                """
        ) { _ in },
        Case(
            "3.6.14",
            """
            check-names-wrong-member defrag-directory-not-synced removed-leader-stale-read
            snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                txn-reads-compacted-revision
                """
        ) { _ in },
        Case(
            "3.7.1",
            """
            defrag-directory-not-synced removed-leader-stale-read snapshot-directory-not-synced
            """,
            possible: """
                catching-up-watchers-block-writes compaction-deletes-live-keys many-watchers-exhaust-memory
                """
        ) { _ in },
    ]
}
