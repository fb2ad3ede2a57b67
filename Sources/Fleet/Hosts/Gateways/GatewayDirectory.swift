package import Model
import System

/// The directory of one instance of a gateway, which only its owner can read.
///
/// While a process runs, only that process writes the configuration.
package struct GatewayDirectory: Sendable {
    /// The absolute path.
    package let path: String

    /// The configuration from which a process starts.
    package var configurationPath: String { "\(path)/configuration.json" }
    /// The file that the serving process locks.
    package var lockPath: String { "\(path)/lock" }
    /// The socket at which that process takes a `GatewayRequest`.
    package var socketPath: String { "\(path)/socket" }
    var logPath: String { "\(path)/gateway.log" }
    /// The word of a command line by which the processes of the instance are found.
    var argument: String { "--data-dir=\(path)" }

    package init(_ path: String) { self.path = path }

    /// The stored configuration; nil if there is none.
    ///
    /// - Throws: `GatewayFailure` if it cannot be read.
    package func configuration() throws -> GatewayConfiguration? {
        guard let bytes = try LocalFiles.read(configurationPath) else { return nil }
        do {
            return try GatewayConfiguration.read(Value(json: bytes))
        } catch {
            throw GatewayFailure("\(configurationPath) cannot be used: \(error)")
        }
    }

    /// Stores a configuration durably.
    package func store(_ configuration: GatewayConfiguration) throws {
        try LocalFiles.replace(configurationPath, with: configuration.written.jsonBytes)
    }
}

/// Why the process of a gateway does not start, answer or end.
package struct GatewayFailure: Error, CustomStringConvertible {
    /// The problem, as a clause.
    package let description: String

    package init(_ description: String) { self.description = description }
}
