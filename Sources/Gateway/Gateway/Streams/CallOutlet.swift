import Traffic

/// A call as the state machine of a stream sees it.
struct CallOutlet: StreamOutlet {
    /// How long after a switch to another history clients may return with a revision of the former one.
    private static let distrust: Int64 = 3600 * .second

    let call: Call

    init(_ call: Call) { self.call = call }

    /// Where the call is now.
    var place: StreamPlace {
        var place = StreamPlace(version: call.member?.version)
        (place.history, place.revision) = (call.loop.history, call.member?.revision ?? 0)
        place.distrustsFutureUntil = call.loop.historyChanged.map { $0 + Self.distrust } ?? .min
        place.hasForeignToken = call.loop.tokens.isForeign(call.token)
        return place
    }

    func toMember(_ message: UnsafeRawBufferPointer) { call.toMember(message) }
    func endRequests() { call.endRequests() }
    func toClient(_ message: UnsafeRawBufferPointer) { call.toClient(message) }
    func beginAnswer(length: Int) { call.beginAnswer(length: length) }
    func continueAnswer(_ bytes: UnsafeRawBufferPointer) { call.continueAnswer(bytes) }

    func finish(_ end: StreamEnd) {
        call.finish(end == .loginNeeded && call.isJSON ? .invalidToken : CallStatus(end.code, end.message))
    }
}
