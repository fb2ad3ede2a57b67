import Model
import Synchronization
import Transport

/// The open streams with their user and action, so that a stream ends when its user loses the right to it.
final class OpenWatches: Sendable {
    private final class Watch: Sendable {
        let requester: Requester
        let action: AccessAttributes
        private let written = Mutex<HTTPStreamWriter?>(nil)

        init(_ requester: Requester, _ action: AccessAttributes) {
            self.requester = requester
            self.action = action
        }

        /// The stream's writer; nil until the stream starts.
        var writer: HTTPStreamWriter? { written.withLock(\.self) }

        /// Stores the stream's writer; returns false if there is one already.
        func begin(_ writer: HTTPStreamWriter) -> Bool {
            written.withLock { written in
                guard written == nil else { return false }
                written = writer
                return true
            }
        }
    }

    private struct State {
        var open: [ObjectIdentifier: Watch] = [:]
        var version = -1
        /// The earliest expiry of a user's token or certificate.
        var expiry: Timestamp?
    }

    private let state = Mutex(State())

    /// Returns the response with its stream registered while it is open.
    func guarding(
        _ response: HTTPServerResponse, _ requester: Requester, _ action: AccessAttributes
    ) -> HTTPServerResponse {
        guard case .stream(var stream) = response.body else { return response }
        let watch = Watch(requester, action)
        let (produce, closed) = (stream.produce, stream.closed)
        stream.produce = { [self] writer in
            if watch.begin(writer) { add(watch) }
            return await produce(writer)
        }
        stream.closed = { [self] in
            state.withLock { $0.open[ObjectIdentifier(watch)] = nil }
            closed()
        }
        var response = response
        response.body = .stream(stream)
        return response
    }

    private func add(_ watch: Watch) {
        state.withLock { state in
            state.open[ObjectIdentifier(watch)] = watch
            if let expires = watch.requester.expires {
                state.expiry = state.expiry.map { min($0, expires) } ?? expires
            }
            // The user may have lost the right since the request was checked; this makes the next check cover the
            // stream.
            state.version = -1
        }
    }

    /// Ends the streams of users who lost the right to them, if any right has changed since the last check.
    ///
    /// - Parameters:
    ///   - version: A number that changes whenever rights change.
    ///   - now: The current time, for expired tokens and certificates.
    ///   - refusal: Returns the reason why a user may not continue; nil if the user may.
    func check(version: Int, at now: Timestamp, _ refusal: (Requester, AccessAttributes) -> APIStatus?) {
        let watches = state.withLock { state -> [Watch] in
            guard state.version != version || state.expiry.map({ $0 <= now }) == true else { return [] }
            state.version = version
            state.expiry = state.open.values.compactMap(\.requester.expires).filter { $0 > now }.min()
            return Array(state.open.values)
        }
        for watch in watches {
            guard let refusal = refusal(watch.requester, watch.action) else { continue }
            // If the client's buffer has no space for the reason, the stream ends without it.
            try? watch.writer?.offer(WatchLineWriter.line(refusal))
            watch.writer?.end()
        }
    }
}
