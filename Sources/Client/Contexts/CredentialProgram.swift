import Glibc
import Model
import Pods
import Programs

/// A program that prints a token or a certificate for the user: an exec plugin of client-go
/// (`client.authentication.k8s.io`).
///
/// It gets `KUBERNETES_EXEC_INFO`, its own `env` and at most 60 s. Its token is used until it expires or is rejected.
/// The program of a `.lodestone/kubeconfig` that was found by search runs only if the file belongs to the user or root,
/// and no other user can write it.
struct CredentialProgram: Sendable {
    struct Answer: Sendable, Equatable {
        var token: String?
        /// The client certificate as PEM.
        var certificate: String?
        /// The key of the client certificate as PEM.
        var key: String?
        /// When the credential expires; nil if it does not expire.
        var expires: Timestamp?
    }

    /// Whether the program may ask the user for input.
    enum Interaction: String {
        case never = "Never"
        case ifAvailable = "IfAvailable"
        case always = "Always"
    }

    /// The supported versions of the protocol.
    ///
    /// Both have all fields that are used here.
    private static let versions = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"]
    /// The time limit of the program.
    ///
    /// It is long enough for a user to log in.
    static let standardLimit = Duration.seconds(60)

    let file: KubeconfigFile
    let command: String
    let arguments: [String]
    let variables: [(name: String, value: String)]
    let apiVersion: String
    let hint: String
    let interaction: Interaction
    /// Whether the program needs the address and TLS settings of the server (`provideClusterInfo`).
    let wantsCluster: Bool
    /// The address and TLS settings of the server, for the program.
    var cluster: Value?

    /// Reads a user's `exec` entry.
    init(_ entry: Value, of user: KubeconfigSet.Entry) throws {
        file = user.file
        guard let command = entry["command"]?.string, !command.isEmpty else {
            throw file.failure("has an exec entry without a command for \"\(user.name)\"")
        }
        // As in client-go: a command with a slash is a path relative to the kubeconfig, others are found in PATH.
        self.command = command.contains("/") ? user.file.resolve(command) : command
        apiVersion = entry["apiVersion"]?.string ?? ""
        guard Self.versions.contains(apiVersion) else {
            throw file.failure(
                "has an exec entry of version \"\(apiVersion)\" for \"\(user.name)\"; it must be \(Self.versions[0])")
        }
        arguments = (entry["args"]?.array ?? []).compactMap(\.string)
        variables = (entry["env"]?.array ?? []).map { ($0["name"]?.string ?? "", $0["value"]?.string ?? "") }
        hint = entry["installHint"]?.string?.trimmed ?? ""
        interaction = Interaction(rawValue: entry["interactiveMode"]?.string ?? "") ?? .ifAvailable
        wantsCluster = entry["provideClusterInfo"]?.bool ?? false
    }

    /// Runs the program and reads the credential that it prints.
    ///
    /// - Throws: `CommandFailure` with the program and the reason.
    func run(in session: Session, limit: Duration = Self.standardLimit) async throws -> Answer {
        let mayAsk = interaction != .never && isatty(STDIN_FILENO) == 1
        guard mayAsk || interaction != .always else {
            throw failure("needs input from the user, but standard input is not a terminal")
        }
        var environment = session.environment
        for (name, value) in variables { environment[name] = value }
        var request: Value = [
            "apiVersion": .string(apiVersion), "kind": "ExecCredential", "spec": ["interactive": .bool(mayAsk)],
        ]
        if let cluster { request["spec"]?["cluster"] = cluster }
        environment["KUBERNETES_EXEC_INFO"] = request.json
        let ended: Subprocess.Ending
        do throws(Subprocess.Failure) {
            ended = try await Subprocess(
                command, arguments, environment: environment, directory: session.workingDirectory
            ).output(input: mayAsk ? .inherited : .nothing, limit: limit)
        } catch {
            throw failure("\(error)\(hint.isEmpty ? "" : "; \(hint)")")
        }
        guard ended.code == 0 else { throw failure("ended with code \(ended.code)") }
        return try read(ended.output)
    }

    private func read(_ output: [UInt8]) throws -> Answer {
        guard let answer = try? Value(json: output), answer["kind"] == "ExecCredential" else {
            throw failure("did not print an ExecCredential as JSON")
        }
        guard answer["apiVersion"]?.string == apiVersion else {
            throw failure("answered in version \"\(answer["apiVersion"]?.string ?? "")\", not \(apiVersion)")
        }
        func text(_ field: String) -> String? {
            let text = answer[path: "status", field]?.string ?? ""
            return text.isEmpty ? nil : text
        }
        var result = Answer()
        result.token = text("token")
        result.certificate = text("clientCertificateData")
        result.key = text("clientKeyData")
        if let moment = text("expirationTimestamp") {
            guard let expires = Timestamp(moment) else {
                throw failure("printed the invalid expirationTimestamp \"\(moment)\"")
            }
            result.expires = expires
        }
        guard result.token != nil || result.certificate != nil else {
            throw failure("printed neither a token nor a certificate")
        }
        guard (result.certificate == nil) == (result.key == nil) else {
            throw failure("printed a certificate without a key, or a key without a certificate")
        }
        return result
    }

    private func failure(_ reason: String) -> CommandFailure {
        CommandFailure("the program \(command) of the kubeconfig \(file.shownAs) \(reason)", code: .unreachable)
    }
}
