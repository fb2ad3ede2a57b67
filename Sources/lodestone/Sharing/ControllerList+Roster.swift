import API
import Build
import Etcd
import EtcdStore
import Model

extension ControllerList {
    /// The routes for the controllers of a roster; without one, for a single controller at a URL.
    init(_ roster: ControllerRoster?, name: String, url: @escaping @Sendable () -> String) {
        let all: @Sendable () async throws(APIStatus) -> [ControllerState] = { () throws(APIStatus) in
            if let roster { return try await Self.asking { () throws(EtcdError) in try await roster.all() } }
            var single = ControllerState()
            (single.name, single.url, single.version, single.role) = (name, url(), Version.current, .leader)
            return [single]
        }
        self.init(all: all) { name throws(APIStatus) in
            guard try await all().contains(where: { $0.name == name }) else {
                throw APIStatus(.notFound, "controller \"\(name)\" not found; \"lodestone controller list\" shows all")
            }
            guard let roster, try await Self.asking({ () throws(EtcdError) in try await roster.remove(name) }) else {
                throw APIStatus(.conflict, "controller \"\(name)\" runs; stop it first")
            }
        }
    }

    private static func asking<Result>(
        _ call: () async throws(EtcdError) -> Result
    ) async throws(APIStatus) -> Result {
        do {
            return try await call()
        } catch {
            throw APIStatus(.serviceUnavailable, "the etcd with the records does not answer (\(error))")
        }
    }
}
