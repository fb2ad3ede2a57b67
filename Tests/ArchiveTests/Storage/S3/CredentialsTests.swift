import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

/// The credentials of a machine, from files, programs, and mocks on loopback.
@Suite(.timeLimit(.minutes(5)))
struct CredentialsTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory("credentials", holdsMembers: false) }

    private func source(_ environment: [String: String] = [:], file: String = "") throws -> S3CredentialsSource {
        // As Windows saves it.
        try writeTextFile(directory.file("config"), "\u{FEFF}" + file.replacing("\n", with: "\r\n"))
        let base = [
            "HOME": directory.path, "AWS_CONFIG_FILE": directory.file("config"),
            "AWS_ENDPOINT_URL_STS": "http://127.0.0.1:1",
        ]
        return S3CredentialsSource(environment: base.merging(environment) { $1 }, remedy: "set them")
    }

    private static func answer(_ id: String, for seconds: Int = 3600) -> String {
        #"{"Version":1,"AccessKeyId":"\#(id)","SecretAccessKey":"hidden","Token":"t","Expiration":"\#(Timestamp.now + .seconds(seconds))"}"#
    }

    @Test("The origin follows from the environment and the profiles, and there is none by default")
    func origins() throws {
        let file =
            "[default]\naws_access_key_id = ONE\naws_secret_access_key=s1\n\n# others\n"
            + "[backup]\nAWS_ACCESS_KEY_ID=TWO\naws_secret_access_key = s/2+=\naws_session_token = t\n[empty]\nregion = x\n"
            + "[profile tool]\ncredential_process = login --as 'a b' \n[profile role]\nrole_arn = r\nsource_profile = tool\n"
            + "[profile loop]\nrole_arn = r\nsource_profile = loop\n[profile alone]\nrole_arn = r\n"
        func found(_ environment: [String: String]) throws -> CredentialsOrigin {
            try source(environment, file: file).origin()
        }
        let role = CredentialsOrigin.Role(
            service: "http://127.0.0.1:1", region: "us-east-1",
            parameters: ["RoleArn": "r", "RoleSessionName": "lodestone"])
        let cases: [([String: String], CredentialsOrigin)] = [
            ([:], .keys(S3Credentials(accessKeyID: "ONE", secretAccessKey: "s1"))),
            (
                [
                    "AWS_PROFILE": "backup", "AWS_CONFIG_FILE": "",
                    "AWS_SHARED_CREDENTIALS_FILE": directory.file("config"),
                ], .keys(S3Credentials(accessKeyID: "TWO", secretAccessKey: "s/2+=", sessionToken: "t"))
            ),
            (
                ["AWS_ACCESS_KEY_ID": "E\n", "AWS_SECRET_ACCESS_KEY": "k", "AWS_SESSION_TOKEN": ""],
                .keys(S3Credentials(accessKeyID: "E", secretAccessKey: "k"))
            ),
            (["AWS_PROFILE": "role"], .assumed(role, by: .process("login --as 'a b'"))),
            (["AWS_WEB_IDENTITY_TOKEN_FILE": "/t", "AWS_ROLE_ARN": "r"], .webIdentity(role, tokenFile: "/t")),
        ]
        for (environment, origin) in cases { #expect(try found(environment) == origin) }
        for (profile, words) in [
            "gone": "no profile", "empty": "no aws_access_key_id", "loop": "its own", "alone": "no credentials",
        ] {
            let error = #expect(throws: ArchiveError.self) { try found(["AWS_PROFILE": profile]) }
            #expect(error?.code == .misconfigured && error?.detail.contains(words) == true)
        }
        #expect(throws: ArchiveError.self) { try source().origin() }
        #expect(CredentialsIssuer.isLocal("127.0.0.2") && !CredentialsIssuer.isLocal("127.invalid"))
    }

    @Test(
        "A token goes to the service that the AWS tools ask",
        arguments: [
            ("s3 =\n  endpoint_url = http://s3", "", "https://sts.us-east-1.amazonaws.com"),
            ("s3 =\n  endpoint_url = http://s3\nendpoint_url: http://all", "", "http://all"),
            ("endpoint_url = http://all", "http://variable", "http://variable"),
            (
                "endpoint_url = http://all\nservices = own\n[services own]\nsts =\n\tendpoint_url = http://sts", "",
                "http://sts"
            ),
            (
                "services = own\n[services own]\ns3 =\n endpoint_url = http://s3", "",
                "https://sts.us-east-1.amazonaws.com"
            ),
            ("region = eusc-de-east-1", "", "https://sts.eusc-de-east-1.amazonaws.eu"),
            ("region = cn-north-1", "", "https://sts.cn-north-1.amazonaws.com.cn"),
        ])
    func tokenService(lines: String, variable: String, service: String) throws {
        let environment = ["AWS_ENDPOINT_URL_STS": "", "AWS_ENDPOINT_URL": variable, "AWS_CONFIG_FILE": "~/config"]
        let file = "[default]\nrole_arn: arn:aws:iam::1:role/r\nweb_identity_token_file = /t\n\(lines)\n"
        guard case .webIdentity(let role, _) = try source(environment, file: file).origin() else {
            throw TestSupportError("the profile gives no web identity")
        }
        #expect(role.service == service)
        #expect(role.parameters["RoleArn"] == "arn:aws:iam::1:role/r")
    }

    @Test("Container credentials are renewed at half of their time, and serve until they expire if that fails")
    func renewal() async throws {
        let answers: [HTTPServerResponse] = [
            .text(Self.answer("A")), .text(Self.answer("B", for: 7200)), .text("", status: 500),
        ]
        let requests = try await received(answers) { url in
            let passed = Mutex(0)
            let environment = [
                "AWS_CONTAINER_CREDENTIALS_FULL_URI": "\(url)/v1/keys",
                "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": directory.file("token"),
            ]
            let renewal = RenewedCredentials(try source(environment), engine: HTTPEngine()) {
                .now + .seconds(passed.withLock { $0 })
            }
            for (seconds, id) in [(0, "A"), (1000, "A"), (2000, "B"), (6000, "B"), (7300, nil)] {
                passed.withLock { $0 = seconds }
                try writeTextFile(directory.file("token"), "\(seconds)\n")
                #expect((try? await renewal.current())?.accessKeyID == id)
            }
        }
        #expect(requests.map { $0.header("authorization") } == ["0", "2000", "6000", "7300"])
        #expect(requests.first?.rawPath == "/v1/keys")
    }

    @Test(
        "A request whose credentials the storage rejects is repeated with new ones, also after a failure of their origin"
    )
    func rejection() async throws {
        let expired = HTTPServerResponse.text("<Error><Code>ExpiredToken</Code></Error>", status: 400)
        let requests = try await received([
            .text("", status: 503), .text(Self.answer("A")), expired, .text(Self.answer("B")), .text(""),
        ]) { url in
            var place = try S3Place(url: url, bucket: "etcd", credentials: RenewedCredentials.placeholder)
            place.renewal = RenewedCredentials(
                try source(["AWS_CONTAINER_CREDENTIALS_FULL_URI": url]), engine: HTTPEngine())
            try await S3Client(place, engine: HTTPEngine(), options: S3Options()).send(S3Request("PUT", "a"))
        }
        #expect(requests.count == 5 && requests.last?.header("authorization")?.contains("Credential=B/") == true)
    }

    @Test("An expired token names the role and the file, but not the token")
    func expiredRole() async throws {
        let refusal =
            "<ErrorResponse><Error><Code>ExpiredTokenException</Code><Message>hidden</Message></Error></ErrorResponse>"
        _ = try await received([.text(refusal, status: 400)]) { url in
            try writeTextFile(directory.file("token"), "hidden")
            let environment = [
                "AWS_ENDPOINT_URL_STS": url, "AWS_ROLE_ARN": "etcd",
                "AWS_WEB_IDENTITY_TOKEN_FILE": directory.file("token"),
            ]
            let renewal = RenewedCredentials(try source(environment), engine: HTTPEngine())
            let error = await #expect(throws: ArchiveError.self) { try await renewal.current() }
            let text = error?.description ?? ""
            #expect(text.hasPrefix("the role etcd: the token for it has expired") && !text.contains("hidden"))
            #expect(text.contains(directory.file("token")))
        }
    }

    @Test(
        "A credential_process gives credentials, or an error without its output",
        arguments: [
            ("echo note >&2; echo '\(answer("GOOD"))'", "GOOD"), ("echo '\(answer("A", for: -5))'", "expired at"),
            ("echo hidden; echo hidden >&2; exit 7", "exit code 7"), ("echo hidden", "no JSON"),
            ("echo '{\"Version\":1}'", "lacks AccessKeyId"),
        ])
    func process(command: String, words: String) async throws {
        let renewal = RenewedCredentials(
            try source(file: "[default]\ncredential_process = \(command)\n"), engine: HTTPEngine())
        let text: String
        do { text = try await renewal.current().accessKeyID } catch { text = "\(error)" }
        #expect(text.contains(words) && !text.contains("hidden"))
    }
}
