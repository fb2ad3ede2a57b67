@testable import Client
import Model
import Report
import Synchronization
import TestSupport
import Testing

struct ReportWatchTests {
    private static let now = Timestamp("2026-11-21T12:00:00Z") ?? .now

    private static func records(_ phase: ClusterPhase) -> FleetRecords {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.metadata.namespace = "default"
        cluster.status.phase = phase
        return FleetRecords(clusters: [cluster])
    }

    /// Runs a watch that reads these records one after the other, nil for no answer; then interrupts it.
    private func watch(
        _ answers: [FleetRecords?], threshold: Severity? = nil, isTerminal: Bool = false,
        outage: APIError = .unreachable("no answer")
    ) async throws -> (code: ExitCode?, session: TestSession) {
        let session = TestSession(now: Self.now, isTerminal: isTerminal)
        let rest = Mutex(answers[...])
        let watch = ReportWatch(
            session: session.session(), interval: .milliseconds(1), threshold: threshold,
            render: { ["clusters: " + $0.clusters.map(\.phase.rawValue).joined(separator: " ")] }, isText: true)
        do {
            let code = try await watch.run {
                guard let answer = rest.withLock({ $0.popFirst() }) else { throw CancellationError() }
                guard let answer else { throw outage }
                return answer
            }
            return (code, session)
        } catch is CancellationError {
            return (nil, session)
        }
    }

    @Test("In a pipe, the report is written again only when it changes, and an outage once")
    func pipe() async throws {
        // The members of these records were never observed, so the phase Running is reported as Unknown.
        let (running, lost) = (Self.records(.running), Self.records(.quorumLost))
        let ended = try await watch([running, running, lost, nil, nil, lost, running])
        #expect(ended.session.output == "clusters: Unknown\n\nclusters: QuorumLost\n\nclusters: Unknown\n")
        #expect(ended.session.errors == "no answer\nthe controller answers again\n")
    }

    @Test("A controller that rejects requests for a short time does not end the watch", arguments: [429, 503])
    func busy(code: Int) async throws {
        let busy = APIError.refused(APIRejection(code: code, message: "retry in 1 s"))
        let ended = try await watch([Self.records(.running), nil, Self.records(.quorumLost)], outage: busy)
        #expect(ended.session.output.hasSuffix("clusters: QuorumLost\n"))
        #expect(ended.session.errors == "retry in 1 s\nthe controller answers again\n")
        await #expect(throws: APIError.self) {
            let refusal = APIError.refused(APIRejection(code: 403, message: "no"))
            _ = try await watch([Self.records(.running), nil], outage: refusal)
        }
    }

    @Test("On a terminal, the report is redrawn in place, and the screen is restored on interruption")
    func terminal() async throws {
        let ended = try await watch([Self.records(.running), nil], isTerminal: true)
        let output = ended.session.output
        #expect(output.hasPrefix("\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l\u{1B}[H"))
        #expect(output.hasSuffix("\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l"))
        #expect(output.components(of: "\u{1B}[H") == 2)
        #expect(output.contains("has not answered since 2026-11-21T12:00:00Z") && output.contains("no answer"))
        #expect(output.components(of: "1049l") == 1)
        #expect(ended.session.errors.isEmpty)
    }

    @Test("A watch with a threshold ends when it is reached, and leaves that report on the terminal")
    func threshold() async throws {
        let ended = try await watch(
            [Self.records(.running), Self.records(.quorumLost)], threshold: .critical, isTerminal: true)
        // These members were never observed, so the first report is Unknown, which is not a critical finding.
        #expect(ended.code == .findings)
        #expect(ended.session.output.hasSuffix("\u{1B}[?1049lclusters: QuorumLost\n"))
    }

    @Test("A watch fails if the controller does not answer at the start")
    func absent() async throws {
        await #expect(throws: APIError.unreachable("no answer")) { try await watch([nil]) }
    }

    @Test("A report that is longer than the terminal shows how many lines are missing")
    func height() throws {
        let written = Mutex("")
        let console = Console(
            height: { 3 }, output: { (text) throws(Console.OutputClosed) in written.withLock { $0 += text } },
            errors: { (_) throws(Console.OutputClosed) in })
        try Screen(console).draw(["1", "2", "3", "4"])
        #expect(
            written.withLock { $0 }
                == "\u{1B}[H1\u{1B}[K\r\n2\u{1B}[K\r\n... 2 more lines; enlarge the terminal to see them\u{1B}[K\u{1B}[J"
        )
    }
}

extension String {
    /// The number of occurrences of a text in this one.
    fileprivate func components(of text: String) -> Int { ranges(of: text).count }
}
