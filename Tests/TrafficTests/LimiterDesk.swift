import Model
import Testing
import Traffic

/// A limiter with a clock that the test sets, and a record of what became of each call.
final class LimiterDesk {
    enum Fate: Equatable {
        case passed(millisecond: Int64)
        case waiting
        case rejected(millisecond: Int64)
    }

    let limiter = TrafficLimiter()
    private(set) var fates: [Fate] = []
    private var tickets: [Int: LimitTicket] = [:]
    private var now: Int64 = 0

    /// Creates a limiter with the rules of a policy's spec, which is JSON with single quotes.
    init(_ spec: String, mode: TrafficMode = .enforce) throws {
        configure(try Self.rules(spec, mode: mode))
    }

    static func rules(_ spec: String, mode: TrafficMode = .enforce, policy name: String = "p") throws -> [GatewayRule] {
        let text = "{'metadata': {'name': 'p'}, 'spec': {'gatewayRef': {'name': 'g'}, \(spec)}}"
        let json = text.utf8.map { $0 == UInt8(ascii: "'") ? UInt8(ascii: "\"") : $0 }
        var policy = try EtcdTrafficPolicy(document: try Value(json: json))
        (policy.metadata.name, policy.spec.mode) = (name, mode)
        return policy.gatewayRules
    }

    func configure(_ rules: [GatewayRule]) { limiter.configure(GatewayLimits(rules: rules), now: now) }

    static func client(_ number: UInt32, user: String = "", certificate: String = "") -> TrafficClient {
        TrafficClient(user: user, certificateName: certificate, address: TrafficAddress(ipv4: 0x0a00_0000 + number))
    }

    /// Sends requests, and returns their numbers.
    @discardableResult
    func send(
        _ request: SampleRequest, times: Int = 1, from client: TrafficClient = client(1), timeout: Duration? = nil
    )
        -> Range<Int>
    {
        let first = fates.count
        for call in first..<first + times {
            fates.append(.waiting)
            let verdict = request.summarized {
                limiter.admit($0, from: client, call: UInt64(call), timeout: timeout?.nanoseconds, now: now)
            }
            note(verdict, call: call)
        }
        return first..<fates.count
    }

    /// The rule that one request is counted for; the request ends with an answer of that many keys.
    func rule(for request: SampleRequest, from client: TrafficClient = client(1), count: Int64 = 1) -> String? {
        let before = limiter.report(now: now)
        answer(send(request, from: client), count: count)
        return zip(before, limiter.report(now: now)).first { $0.matched + $0.waiting < $1.matched + $1.waiting }?.0.rule
    }

    /// Ends those of the calls that run; without a count, they fail.
    func answer(_ calls: Range<Int>, count: Int64? = 1, bytes: Int = 10) {
        for call in calls {
            guard let ticket = tickets.removeValue(forKey: call) else { continue }
            var summary = AnswerSummary(.range)
            let body = SampleRequest.framed(SampleRequest.rangeAnswer(keys: 1, count: count ?? 0, valueBytes: bytes))
            body.withUnsafeBytes { summary.read($0) }
            limiter.finish(ticket, answer: count == nil ? nil : summary, now: now)
        }
        wait(.zero)
    }

    /// Advances the clock, and polls only at the times that the limiter asks for.
    func wait(_ duration: Duration) {
        let end = now + duration.nanoseconds
        while let next = limiter.nextDeadline(), next <= end {
            now = max(now, next)
            while let release = limiter.poll(now: now) { note(release.verdict, call: Int(release.call)) }
        }
        now = end
    }

    func passed(_ calls: Range<Int>) -> Int {
        fates[calls].count { if case .passed = $0 { true } else { false } }
    }

    func waiting(_ calls: Range<Int>) -> Int { fates[calls].count { $0 == .waiting } }

    func count(_ rule: String) throws -> TrafficRuleCount {
        try #require(limiter.report(now: now).first { $0.rule == rule })
    }

    private func note(_ verdict: LimitVerdict, call: Int) {
        #expect(fates[call] == .waiting, "call \(call) is released twice")
        switch verdict {
        case .pass(let ticket): (fates[call], tickets[call]) = (.passed(millisecond: now / 1_000_000), ticket)
        case .wait: break
        case .reject: fates[call] = .rejected(millisecond: now / 1_000_000)
        }
    }
}
