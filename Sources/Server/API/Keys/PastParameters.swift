import Model
import Transport

/// Reads the parameters that name a state of a cluster in its backups and its change log.
enum PastParameters {
    /// The state that a request names; nil if it names none.
    ///
    /// - Throws: `.badRequest`.
    static func point(in request: HTTPServerRequest) throws(APIStatus) -> PastPoint? {
        var point = try point(time: "atTime", revision: "atRevision", in: request)
        point.backup = text("backup", in: request)
        guard point.time == nil, point.revision == nil, point.backup == nil else { return point }
        guard point.incarnation == nil else {
            throw APIStatus(.badRequest, "incarnation: give atTime, atRevision or backup too")
        }
        return nil
    }

    /// The state that one of two parameters names; the end of the change log if both are missing.
    ///
    /// - Throws: `.badRequest`.
    static func point(time: String, revision: String, in request: HTTPServerRequest) throws(APIStatus) -> PastPoint {
        var point = PastPoint(incarnation: text("incarnation", in: request))
        point.revision = try KeyEndpoint.number(revision, in: 1...Int64.max, request)
        guard let given = text(time, in: request) else { return point }
        guard point.revision == nil else { throw APIStatus(.badRequest, "give only one of \(time) and \(revision)") }
        guard let moment = Timestamp(given) else {
            throw APIStatus(.badRequest, "\(time): \"\(given)\" is not a time such as 2026-11-21T14:00:00Z")
        }
        point.time = moment
        return point
    }

    /// A parameter; nil if it is missing or empty.
    static func text(_ name: String, in request: HTTPServerRequest) -> String? {
        request.query(name).flatMap { $0.isEmpty ? nil : $0 }
    }
}
