import HTTP2
import Model
import Traffic
import Transport

/// Gives the calls and connections of an instance to the analysis of its traffic.
final class TrafficRecorder {
    /// What the recorder keeps in each call.
    struct Record {
        fileprivate var ticket: MeterTicket?
        fileprivate var stream: MeteredStream = MeteredStream()
    }

    /// The connections and streams of one client.
    private struct Presence {
        let client: TrafficClient
        var connections: Int = 0
        var streams: Int = 0
    }

    private let meter: TrafficMeter = TrafficMeter(now: .monotonic, time: .now)
    private var page: (turn: Int64, text: String)?

    func configure(_ configuration: GatewayConfiguration) { meter.configure(configuration.analysis) }

    /// The request of a call that is no stream is complete.
    func began(_ call: Call, _ request: RequestSummary, from client: TrafficClient) {
        call.record.ticket = meter.began(request, from: client, now: call.loop.now)
    }

    /// A call has ended, even one that never began.
    func finished(_ call: Call) {
        let (now, code) = (call.loop.now, call.status?.code ?? .cancelled)
        if call.pipe != nil { return meter.closed(&call.record.stream, now: now) }
        let ticket =
            call.record.ticket.take()
            ?? meter.began(RequestSummary(call.method, body: call.request.bytes), from: call.client, now: now)
        meter.ended(
            ticket, RequestSummary(call.method, body: call.request.bytes), from: call.client, answer: call.summary,
            code: code, member: call.member?.name ?? "", now: now)
    }

    func streamed(_ call: Call, request: UnsafeRawBufferPointer) {
        meter.received(
            RequestSummary(call.method, message: request), on: &call.record.stream, from: call.client,
            member: call.member?.name ?? "", now: call.loop.now)
    }

    /// A message, or a part of one, goes to the client of a stream.
    func streamed(_ call: Call, answer: UnsafeRawBufferPointer) {
        meter.sent(answer.count, call.method, on: &call.record.stream, to: call.client, member: call.member?.name ?? "")
    }

    func tick(_ loop: GatewayLoop) { meter.tick(now: loop.now, time: .now) }

    /// Adds what an order asks for to its report.
    func complete(_ report: inout GatewayReport, for order: GatewayOrder, loop: GatewayLoop) {
        if order.action == .reads { report.reads = meter.reads(adding: order.reads, time: .now) }
        if order.action == .traffic { report.traffic = traffic(loop) }
    }

    /// The page `/metrics`.
    ///
    /// It visits all calls and connections, and one read can bring thousands of requests. So a turn makes it only once.
    func metrics(_ loop: GatewayLoop) -> String {
        if let page, page.turn == loop.now { return page.text }
        let report = loop.desk.report(for: GatewayOrder(.traffic))
        let text = String(decoding: GatewayMetrics.text(of: report, loop.configuration), as: UTF8.self)
        page = (loop.now, text)
        return text
    }

    private func traffic(_ loop: GatewayLoop) -> TrafficReport {
        var present: [UInt64: Presence] = [:]
        var watches: [ObjectIdentifier: Int] = [:]
        for connection in loop.clients.all {
            let client = connection.lastClient
            present[client.id, default: Presence(client: client)].connections += 1
        }
        loop.calls.forEach { call in
            guard let relay = call.relay, call.state != .finished else { return }
            let client = call.client
            present[client.id, default: Presence(client: client)].streams += 1
            if let member = call.member { watches[ObjectIdentifier(member), default: 0] += relay.watchCount }
        }
        // A client that leaks connections or streams can be quiet otherwise.
        let holders = present.values.sorted { $0.connections + $0.streams > $1.connections + $1.streams }
        var report = meter.report(now: loop.now, time: .now, including: holders.prefix(10).map(\.client)) {
            (present[$0.id]?.connections ?? 0, present[$0.id]?.streams ?? 0)
        }
        report.members = loop.cluster.members.map { member in
            var entry = report.members.first { $0.member == member.name } ?? MemberTraffic()
            (entry.member, entry.connections) = (member.name, member.connectionCount)
            (entry.calls, entry.watches) = (member.calls + member.streams, watches[ObjectIdentifier(member)] ?? 0)
            return entry
        }.sorted { $0.member < $1.member }
        return report
    }
}
