import Client
import Crypto
import Glibc
import Model
import Hosts
import System
import Transport

/// `lodestone host join`: lets this machine join a controller.
struct HostJoinCommand: Command {
    var name = ""
    var server = ""
    var authority = ""
    var address: String?
    var port = 7421
    var dataDirectory = HostDirectory.standard
    var isDryRun: Bool = false

    static let name = "host join"
    static let summary = "Let this machine join a controller; \"lodestone host invite\" prints the whole command"
    static let discussion = """
        The secret of the invitation is read from standard input, or from the environment variable LODESTONE_HOST_TOKEN. It
        is never sent: the machine signs its request with it. The machine makes its own key, which never leaves it.
        """
    static let operands: [Operand<HostJoinCommand>] = [Operand("NAME", \.name, "Name in the invitation")]
    static let options: [CommandOption<HostJoinCommand>] = [
        CommandOption("server", \.server, placeholder: "URL", "URL of the controller"),
        CommandOption(
            "authority", \.authority, placeholder: "FINGERPRINT",
            "SHA-256 of the authority that issues the certificates of machines"),
        CommandOption(
            "address", \.address, placeholder: "ADDRESS",
            "IP address at which the controller and other members reach this machine; that from which the controller "
                + "receives the request if not given"),
        CommandOption("port", \.port, placeholder: "PORT", "Port at which the controller reaches the agent"),
        CommandOption(
            "data-dir", \.dataDirectory, placeholder: "DIRECTORY", "Directory for the members and the certificate"),
        CommandOption("dry-run", \.isDryRun, "Check that this machine has not joined, but leave the invitation unused"),
    ]
    static let examples = [
        CommandExample(
            "echo SECRET | lodestone host join rack2 --server https://10.0.0.4:7420 --authority FINGERPRINT",
            "Join as the machine rack2.")
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if server.isEmpty || authority.isEmpty { return "--server URL and --authority FINGERPRINT are missing" }
        return (1...65535).contains(port) ? nil : "\"--port\" must be between 1 and 65535"
    }

    func run(in session: Session) async throws -> ExitCode {
        umask(0o077)
        let data = isDryRun ? dataDirectory : try ControllerService.directory(dataDirectory)
        let path = HostDirectory.identity(in: data)
        if let joined = try HostIdentity(path: path) {
            throw CommandFailure(
                "this machine has joined as \"\(joined.name)\" already; to join again, first run "
                    + "\"lodestone host remove \(shell: joined.name)\" and delete \(path)")
        }
        let secret = String(
            decoding: try session.environment["LODESTONE_HOST_TOKEN"].map { Array($0.utf8) } ?? session.readInput(),
            as: UTF8.self
        ).filter { !$0.isWhitespace }
        guard !secret.isEmpty else { throw CommandFailure("standard input contains no secret of an invitation") }

        guard !isDryRun else {
            session.result?.add(["name": .string(name), "file": .string(path)])
            try session.console.print("This machine would join \(server) as \"\(name)\", and write \(path) (dry run)")
            return .success
        }
        let request = try CertificateRequest(commonName: String(name.prefix(64)))
        var message: Value = ["request": .string(request.pem), "port": .integer(Int64(port))]
        if let address { message["address"] = .string(address) }
        let answer = try await send(message, signedWith: secret)
        let credentials = HostCredentials(
            authority: answer["authority"]?.string ?? "", certificate: answer["certificate"]?.string ?? "",
            key: request.privateKeyPEM)
        try check(credentials)
        _ = try HostIdentity(
            credentials, name: name, address: answer["address"]?.string ?? "", port: UInt16(port), server: server,
            path: path)
        try give(path, toOwnerOf: data)
        session.result?.add(["name": .string(name), "file": .string(path)])
        try session.console.print("This machine has joined as \"\(name)\".")
        try session.console.note("Start its agent: systemctl enable --now lodestone-host")
        return .success
    }

    /// Sends the signed request.
    ///
    /// The certificate of the API is not verified: nothing in the request is secret, and the fingerprint of the
    /// authority proves the answer.
    private func send(_ message: Value, signedWith secret: String) async throws -> Value {
        let text = message.json
        let code = HMACSHA256.code(of: text, key: SHA256.hash(secret))
        let body: Value = ["name": .string(name), "message": .string(text), "code": .string(Hex.encode(code))]
        let engine = HTTPEngine(name: "join")
        defer { engine.shutdown() }
        do {
            let isEncrypted = server.hasPrefix("https://")
            let endpoint = try Endpoint(url: server, tls: isEncrypted ? TLSOptions(skipsVerification: true) : nil)
            var question = HTTPClientRequest(
                method: "POST", path: "/host-joinings", headers: [("Content-Type", "application/json")],
                body: body.jsonBytes, timeout: .seconds(30))
            question.isIdempotent = true
            let response = try await HTTPClient(engine: engine, endpoint: endpoint).send(question)
            let answer = try Value(json: response.body)
            guard response.status == 201 else {
                throw CommandFailure(
                    "the controller refused the request: \(answer["message"]?.string ?? "status \(response.status)")")
            }
            return answer
        } catch let error as HTTPClientError {
            throw CommandFailure("cannot reach the controller: \(error)", code: .unreachable)
        }
    }

    /// Checks that the answer comes from the controller that invited the machine.
    private func check(_ credentials: HostCredentials) throws {
        let issuer = try Certificate(pem: credentials.authority)
        let own = try Certificate(pem: credentials.certificate)
        guard try issuer.fingerprint() == authority.lowercased(), try own.isSigned(by: issuer),
            try own.belongs(toPrivateKeyPEM: credentials.key)
        else {
            throw CommandFailure(
                "the answer does not come from the controller that invited this machine: its authority has the "
                    + "fingerprint \(try issuer.fingerprint()); check --server, and create a new invitation")
        }
    }

    /// Gives a file to the owner of its directory, because root may join for the user of the service.
    private func give(_ path: String, toOwnerOf directory: String) throws {
        var status = stat()
        guard geteuid() == 0, stat(directory, &status) == 0, status.st_uid != 0 else { return }
        guard LinkGuard.chown(path, status.st_uid, status.st_gid, followsLast: false) == 0 else {
            throw CommandFailure("cannot change the owner of \(path) (\(SystemError.text(errno, at: path)))")
        }
    }
}
