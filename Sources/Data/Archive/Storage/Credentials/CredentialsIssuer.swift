import Crypto
import Model
import System
import Threads
import Transport

/// Gets credentials from their origin.
struct CredentialsIssuer: Sendable {
    struct Issued: Sendable {
        let credentials: S3Credentials
        /// Nil if the origin names no end.
        let expiry: Timestamp?
    }

    let source: S3CredentialsSource
    let engine: HTTPEngine

    private static let processLimit: Duration = .seconds(60)
    private static let answerLimit: Int = 1 << 20

    /// - Throws: `ArchiveError`, `CancellationError`.
    func issue(from origin: CredentialsOrigin) async throws -> Issued {
        let subject: String = origin.subject
        switch origin {
        case .keys(let keys): return Issued(credentials: keys, expiry: nil)
        case .webIdentity(var role, let file):
            // The kubelet replaces the file before its token expires.
            role.parameters["WebIdentityToken"] = try Self.token(in: file, subject)
            return try await assume(
                role, "AssumeRoleWithWebIdentity", as: nil, subject,
                remedy: "check that the token in \(file) is renewed, and that the role trusts its issuer and audience")
        case .assumed(let role, let base):
            return try await assume(
                role, "AssumeRole", as: try await issue(from: base).credentials, subject,
                remedy: "check that the credentials of its source are valid, and that the role trusts them")
        case .container(let url): return try await askContainer(url, subject)
        case .process(let command): return try await BlockingTask.run { try run(command, subject) }
        }
    }

    /// Whether a token may be sent to a server without TLS: loopback, and the agents of ECS and EKS.
    static func isLocal(_ host: String) -> Bool {
        ["localhost", "::1", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"].contains(host)
            || host.hasPrefix("127.") && host.allSatisfy { $0.isNumber || $0 == "." }
    }

    private func assume(
        _ role: CredentialsOrigin.Role, _ action: String, as caller: S3Credentials?, _ subject: String, remedy: String
    ) async throws -> Issued {
        let (endpoint, path): (Endpoint, String) = try server(role.service, subject)
        let fields: [String] = role.parameters.map { "\($0)=\(PercentEncoding.encode($1))" }.sorted()
        let form: String = (["Action=\(action)", "Version=2011-06-15"] + fields).joined(separator: "&")
        var headers: [(name: String, value: String)] = [("Content-Type", "application/x-www-form-urlencoded")]
        if let caller {
            headers.append(("Host", S3Place.authority(of: endpoint)))
            if let token = caller.sessionToken { headers.append(("x-amz-security-token", token)) }
            headers = S3Signer(credentials: caller, region: role.region, service: "sts").sign(
                method: "POST", path: path, query: "", headers: headers, digest: Hex.encode(SHA256.hash(form)), at: .now
            )
        }
        let answer: HTTPClientResponse = try await send(
            HTTPClientRequest(method: "POST", path: path, headers: headers, body: Array(form.utf8)), to: endpoint,
            subject)
        let root: XMLNode? = try? XMLReader.read(answer.body)
        guard answer.status == 200 else {
            let error: XMLNode? = root?.child("Error") ?? root
            var said: String = ["Code", "Message"].compactMap { error?[$0] }.joined(separator: ", ")
            for case let secret? in [role.parameters["WebIdentityToken"], caller?.sessionToken] {
                said.replace(secret, with: "…")
            }
            let isBusy: Bool =
                answer.status >= 500 || answer.status == 429 || said.hasPrefix("Throttling")
                || said.hasPrefix("IDPComm")
            let cause: String =
                said.lowercased().contains("expired") ? "the token for it has expired" : "it cannot be assumed"
            throw ArchiveError(
                isBusy ? .storageUnavailable : .accessDenied, subject,
                "\(cause): \(endpoint.url) answered \(answer.status) (\(said.prefix { !$0.isNewline }.prefix(300)))",
                remedy: remedy)
        }
        return try Self.read(subject) { root?.child("\(action)Result")?.child("Credentials")?[$0] }
    }

    private func askContainer(_ url: String, _ subject: String) async throws -> Issued {
        let (endpoint, path): (Endpoint, String) = try server(url, subject)
        guard endpoint.scheme == .https || Self.isLocal(endpoint.host) else {
            throw ArchiveError(
                .misconfigured, subject, "\(endpoint.url) is on another machine and is not encrypted",
                remedy: "use https in AWS_CONTAINER_CREDENTIALS_FULL_URI")
        }
        let name: String = "AWS_CONTAINER_AUTHORIZATION_TOKEN"
        let token: String? =
            try source.given("\(name)_FILE").map { try Self.token(in: $0, subject) } ?? source.given(name)
        let answer: HTTPClientResponse = try await send(
            HTTPClientRequest(path: path, headers: token.map { [("Authorization", $0)] } ?? []), to: endpoint, subject)
        guard answer.status == 200 else {
            throw ArchiveError(
                answer.status >= 500 || answer.status == 429 ? .storageUnavailable : .accessDenied, subject,
                "\(endpoint.url) answered \(answer.status)", remedy: "check the role of the container and its token")
        }
        let document: Value? = try? Value(json: answer.body)
        return try Self.read(subject) { document?[$0]?.string }
    }

    /// Nothing that the program prints goes into an error, because errors become the status of records.
    private func run(_ command: String, _ subject: String) throws -> Issued {
        let program: HelperProgram = try HelperProgram("/bin/sh", ["-c", command], environment: source.environment)
        let deadline: ContinuousClock.Instant = .now + Self.processLimit
        func failure(_ detail: String) -> ArchiveError {
            ArchiveError(
                .storageUnavailable, subject, detail, remedy: "run its command as the same user to see the cause")
        }
        var output: [UInt8] = []
        while output.count <= Self.answerLimit {
            switch try program.next(until: deadline) {
            case .output(let bytes): output += bytes
            case .errors: continue
            case .late: throw failure("it did not end within \(Self.processLimit.goText)")
            case .ended(.code(0)):
                guard let text = String(utf8File: output) else { throw failure("its output is not UTF-8 text") }
                guard let document = try? Value(json: text), document["Version"]?.integer == 1 else {
                    throw failure("it printed no JSON with \"Version\": 1")
                }
                return try Self.read(subject) { document[$0]?.string }
            case .ended(.code(let code)): throw failure("it ended with exit code \(code)")
            case .ended: throw failure("it was killed")
            }
        }
        throw failure("it printed more than 1 MiB")
    }

    private static func read(_ subject: String, _ field: (String) -> String?) throws(ArchiveError) -> Issued {
        let expiry: Timestamp? = field("Expiration").flatMap { Timestamp($0) }
        guard let id = field("AccessKeyId"), let key = field("SecretAccessKey"), !id.isEmpty, !key.isEmpty,
            expiry != nil || field("Expiration") == nil
        else {
            throw ArchiveError(
                .misconfigured, subject,
                "the answer lacks AccessKeyId or SecretAccessKey, or its Expiration is no time",
                remedy: "check the source of the credentials")
        }
        if let expiry, expiry <= .now {
            throw ArchiveError(
                .accessDenied, subject, "the credentials expired at \(expiry)",
                remedy: "renew them at their source, and check the clock of this machine")
        }
        let token: String? = (field("SessionToken") ?? field("Token")).flatMap { $0.isEmpty ? nil : $0 }
        return Issued(
            credentials: S3Credentials(accessKeyID: id, secretAccessKey: key, sessionToken: token), expiry: expiry)
    }

    private static func token(in file: String, _ subject: String) throws(ArchiveError) -> String {
        guard let text = try S3CredentialsSource.text(of: file), !text.isEmpty else {
            throw ArchiveError(
                .misconfigured, subject, "\(file) is empty or cannot be read", remedy: "check the file and its owner")
        }
        return text
    }

    /// The server and the path of a URL.
    private func server(_ url: String, _ subject: String) throws -> (Endpoint, String) {
        let base: String = url.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
        let bundle: String? = url.hasPrefix("https:") ? source.given("AWS_CA_BUNDLE") : nil
        let tls: TLSOptions? = try bundle.map {
            TLSOptions(certificateAuthority: try Self.token(in: $0, subject) + "\n")
        }
        guard var endpoint = try? Endpoint(url: base, tls: tls) else {
            throw ArchiveError(
                .misconfigured, subject, "the URL of the server is not valid",
                remedy: "write it like https://sts.example.com")
        }
        endpoint.proxy = Self.isLocal(endpoint.host) ? .never : .ofEnvironment
        return (endpoint, base == url ? "/" : String(url.dropFirst(base.count)))
    }

    private func send(_ request: HTTPClientRequest, to endpoint: Endpoint, _ subject: String) async throws
        -> HTTPClientResponse
    {
        var request: HTTPClientRequest = request
        (request.isIdempotent, request.maximumAnswerByteCount) = (true, Self.answerLimit)
        do {
            return try await HTTPClient(engine: engine, endpoint: endpoint).send(request)
        } catch {
            try Task.checkCancellation()
            throw ArchiveError(
                .storageUnavailable, subject, error.message, remedy: "check the connection to \(endpoint.url)")
        }
    }
}
