import Model
import Testing

@testable import Hosts

@Suite("Reasons of exits")
struct ExitClassifierTests {
    struct Case: Sendable {
        var status: ProcessExitStatus
        var log: [Substring]
        var reason: ExitReason
        var word: String
    }

    private static func entry(_ level: String, _ message: String, _ error: String) -> Substring {
        #"{"level":"\#(level)","ts":"2026-01-01T00:00:00Z","msg":"\#(message)","error":"\#(error)","stacktrace":"x\n\ty"}"#
    }

    static let cases: [Case] = [
        Case(
            status: .code(1),
            log: [entry("fatal", "discovery failed", "listen tcp 127.0.0.1:1: bind: address already in use")],
            reason: .portInUse, word: "discovery failed: listen tcp 127.0.0.1:1"),
        Case(
            status: .code(2),
            log: [entry("panic", "failed to create WAL", "no space left on device"), "panic: failed"],
            reason: .diskFull, word: "failed to create WAL"),
        Case(
            status: .code(2), log: [entry("panic", "failed to open database", "invalid database"), "panic: failed"],
            reason: .databaseCorrupt, word: "invalid database"),
        Case(
            status: .code(2),
            log: ["panic: freepages: failed to get all reachable pages (page 4: out of bounds: 5)", ""],
            reason: .databaseCorrupt, word: "freepages"),
        Case(
            status: .code(1), log: [entry("fatal", "discovery failed", "walpb: crc mismatch")], reason: .logCorrupt,
            word: "crc mismatch"),
        Case(
            status: .code(1), log: [entry("fatal", "discovery failed", "wal: max entry size limit exceeded")],
            reason: .logCorrupt, word: "max entry"),
        // A removed member exits with code 0, and only a warning shows the reason.
        Case(
            status: .code(0),
            log: [entry("warn", "server error", "the member has been permanently removed from the cluster")],
            reason: .removedFromCluster, word: "permanently removed"),
        Case(
            status: .code(1),
            log: [entry("fatal", "invalid downgrade; server version is lower than determined cluster version", "")],
            reason: .invalidDowngrade, word: "invalid downgrade"),
        Case(
            status: .code(1), log: [entry("fatal", "discovery failed", #"version \"3.7.0\" is not supported"#)],
            reason: .invalidDowngrade, word: "3.7.0"),
        Case(
            status: .code(2), log: ["flag provided but not defined: -foo", "Usage:", "  etcd [flags]"],
            reason: .invalidFlag, word: "-foo"),
        Case(
            status: .code(1), log: [#"C | pkg/flags: conflicting environment variable "ETCD_NAME" is shadowed by"#],
            reason: .invalidFlag, word: "ETCD_NAME"),
        Case(
            status: .code(1), log: [entry("fatal", "discovery failed", "member 9a4f has already been bootstrapped")],
            reason: .alreadyBootstrapped, word: "bootstrapped"),
        Case(
            status: .code(1), log: [entry("fatal", "discovery failed", "cannot fetch cluster info from peer urls: x")],
            reason: .peersUnreachable, word: "peer urls"),
        Case(
            status: .code(1), log: [entry("fatal", "failed to commit tx", "write d: input/output error")],
            reason: .diskFailure, word: "input/output"),
        Case(status: .signal(9), log: [entry("info", "serving", "")], reason: .killed, word: "serving"),
        Case(status: .signal(15), log: ["x"], reason: .terminated, word: "x"),
        Case(
            status: .unknown, log: [entry("info", "received signal; shutting down", "")], reason: .terminated,
            word: "received signal"),
        Case(status: .code(2), log: ["panic: assignment to entry in nil map"], reason: .panicked, word: "nil map"),
        Case(status: .code(1), log: [], reason: .unexplained, word: ""),
        // Warnings and info lines with such texts are not the reason.
        Case(
            status: .unknown,
            log: [
                entry("warn", "peer became inactive", "connect: permission denied"),
                entry("info", "compacted", "no space left on device"),
            ], reason: .unexplained, word: ""),
        Case(
            status: .unknown, log: [entry("error", "lost the disk", ""), entry("info", "alarm disarmed", "")],
            reason: .unexplained, word: "lost the disk"),
        // After SIGKILL, earlier log entries are not the reason.
        Case(
            status: .signal(9), log: [entry("fatal", "discovery failed", "bind: address already in use")],
            reason: .killed, word: "bind"),
    ]

    @Test("The reason is found in the exit status and the log", arguments: cases)
    func reasons(_ example: Case) {
        let (reason, evidence) = ExitClassifier.classify(example.status, log: example.log)
        #expect(reason == example.reason)
        #expect(example.word.isEmpty || evidence.contains { $0.contains(example.word) })
        #expect(!evidence.contains { $0.contains("stacktrace") })
        #expect(example.reason != .unexplained || evidence.count == (example.word.isEmpty ? 0 : 1), "\(evidence)")
    }

    @Test(
        "Only known words prove damage, and a version that refuses the data does not",
        arguments: [
            (
                "discovery failed: detected disallowed custom content in v2store for stage", ExitReason.v2Keys,
                ExitReason.Origin.version
            ),
            ("panic: illegal v2store content", .v2Keys, .version),
            ("panic: detected disallowed v2 WAL for stage --v2-deprecation=write-only", .v2Requests, .version),
            ("panic: unexpected non-metadata legacy v2 request", .v2Requests, .version),
            ("panic: unmarshal should never fail (proto: cannot parse invalid wire-format data)", .oldLog, .version),
            (#"discovery failed: version "3.7.0" is not supported"#, .invalidDowngrade, .version),
            ("C | etcdserver/membership: cluster cannot be downgraded (current version", .invalidDowngrade, .version),
            (#"C | etcdmain: couldn't find local name "x" in the initial cluster"#, .notInInitialCluster, .settings),
            ("panic: assertion failed: Page expected to be: 43, but self identifies as 0", .databaseCorrupt, .data),
            ("panic: cannot use none as id", .logCorrupt, .data),
            ("panic: unmarshal should never fail (proto: illegal wireType 7)", .panicked, .unknown),
        ])
    func origins(line: String, reason: ExitReason, origin: ExitReason.Origin) {
        #expect(ExitClassifier.classify(.code(2), log: [line[...]]).reason == reason)
        #expect(reason.origin == origin)
    }

    @Test("The log line of an exit is shown only if it can be the cause")
    func description() {
        let member = MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "orders-0")
        func text(_ reason: ExitReason) -> String {
            MemberExit(member: member, status: .signal(9), reason: reason, at: .now, evidence: ["alarm disarmed"])
                .description
        }
        #expect(!text(.killed).contains("alarm disarmed") && !text(.terminated).contains("alarm disarmed"))
        #expect(text(.diskFull).hasSuffix("(log: alarm disarmed)"))
    }

    @Test("An exit promises a restart only if the controller restarts the member", arguments: ExitReason.allCases)
    func restart(reason: ExitReason) {
        let member = MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "orders-0")
        var exit = MemberExit(member: member, status: .code(1), reason: reason, at: .now, evidence: [])
        #expect(!exit.description.contains("restarts the member"))
        exit.isRestarted = true
        #expect(exit.description.hasSuffix(". The controller restarts the member."))
    }

    @Test("Every reason has an explanation and a remedy", arguments: ExitReason.allCases)
    func words(reason: ExitReason) {
        #expect(!reason.explanation.isEmpty && reason.explanation.last != ".")
        let member = MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "orders-0")
        let remedy = reason.remedy(for: member)
        #expect(remedy.isEmpty ? reason == .terminated : remedy.last == ".")
        #expect(reason.remedy.description.isEmpty == (reason == .terminated))
        // Every command of lodestone names the cluster with its namespace.
        let commands = remedy.matches(of: /`lodestone [^`]*`/).map(\.output)
        #expect(commands.allSatisfy { $0.contains(" orders") && $0.hasSuffix(" -n team`") })
    }
}
