public import Model
import Transport

/// Lists the controllers that share the records, and removes one that is lost permanently.
public struct ControllerList: Sendable {
    private let all: @Sendable () async throws(APIStatus) -> [ControllerState]
    private let remove: @Sendable (_ name: String) async throws(APIStatus) -> Void

    /// Creates the routes `GET /controllers` and `DELETE /controllers/NAME`.
    public init(
        all: @escaping @Sendable () async throws(APIStatus) -> [ControllerState],
        remove: @escaping @Sendable (_ name: String) async throws(APIStatus) -> Void
    ) {
        (self.all, self.remove) = (all, remove)
    }

    /// The routes of a server that knows no controllers.
    public static let nothing: ControllerList = ControllerList(
        all: { [] }, remove: { _ throws(APIStatus) in throw .unknownPath })

    /// Responds with the list, after the removal of a controller if the path has a name.
    func respond(_ request: HTTPServerRequest, _ name: String?) async throws(APIStatus) -> HTTPServerResponse {
        guard (name == nil ? ["GET", "HEAD"] : ["DELETE"]).contains(request.method) else { throw .methodNotAllowed }
        if let name { try await remove(name) }
        let shown = try await all().map { controller in
            var controller = controller
            // The paths come from records, which this user may have no right to read.
            controller.directories = [:]
            return controller
        }
        return .json(["controllers": .array(shown.map(\.encoded))])
    }
}
