import Model
import Traffic

/// Gives the calls and connections of an instance to the analysis of its traffic.
final class TrafficRecorder {
    /// What the recorder keeps in each call.
    struct Record {}

    func configure(_ configuration: GatewayConfiguration, now: Int64) {}
    /// The request of a call that is no stream is complete.
    func began(_ call: Call, _ request: RequestSummary, from client: TrafficClient) {}
    /// A call has ended, even one that never began.
    func finished(_ call: Call) {}
    func streamed(_ call: Call, request: UnsafeRawBufferPointer) {}
    /// A message, or a part of one, goes to the client of a stream.
    func streamed(_ call: Call, answer: UnsafeRawBufferPointer) {}
    func opened(_ peer: Peer) {}
    func closed(_ peer: Peer) {}
    func tick(_ loop: GatewayLoop) {}
    func complete(_ report: inout GatewayReport, for order: GatewayOrder, loop: GatewayLoop) {}
    func metrics(_ loop: GatewayLoop) -> String { "" }
}
