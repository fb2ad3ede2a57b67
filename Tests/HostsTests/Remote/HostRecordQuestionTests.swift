import Crypto
import Model
import Hosts
import TestSupport
import Testing
import Transport

@Suite("The question of a machine whether it was removed", .timeLimit(.minutes(1)))
struct HostRecordQuestionTests {
    /// What a controller answers, or a server that claims to be one.
    enum Answer: CaseIterable {
        case present, removed, changed, repeated, forged, bare, refused

        /// What the machine may conclude.
        var conclusion: Bool? {
            switch self {
            case .present: true
            case .removed: false
            case .changed, .repeated, .forged, .bare, .refused: nil
            }
        }
    }

    private let authority: CertificateAuthority
    private let stranger: CertificateAuthority

    init() throws {
        authority = try CertificateAuthority(commonName: "machines", lifetime: .seconds(3600))
        stranger = try CertificateAuthority(commonName: "machines", lifetime: .seconds(3600))
    }

    private func issue(_ uid: String) throws -> IssuedCertificate {
        try authority.issueServerCertificate(
            commonName: "rack2", hosts: [HostCredentials.serverName(ofRecord: uid)], lifetime: .seconds(600))
    }

    @Test("A proof belongs to one question, one answer and one authority")
    func proof() throws {
        let question = HostRecordQuestion(certificate: try issue("uid-1").certificatePEM)
        let proof = try question.proof(hasRecord: false, by: authority)
        let issuer = authority.certificatePEM
        #expect(question.isProven(hasRecord: false, by: proof, of: issuer))
        #expect(HostRecordQuestion(question.message).isProven(hasRecord: false, by: proof, of: issuer))
        #expect(!question.isProven(hasRecord: true, by: proof, of: issuer), "the answer was changed")
        #expect(!question.isProven(hasRecord: false, by: proof, of: stranger.certificatePEM))
        let forged = try question.proof(hasRecord: false, by: stranger)
        #expect(!question.isProven(hasRecord: false, by: forged, of: issuer), "another authority has signed it")
        let later = HostRecordQuestion(certificate: question.certificate)
        #expect(!later.isProven(hasRecord: false, by: proof, of: issuer), "the random digits differ")
        var message = question.message
        message["certificate"] = .string(try issue("uid-2").certificatePEM)
        #expect(!HostRecordQuestion(message).isProven(hasRecord: false, by: proof, of: issuer), "another machine")
        for text in ["", question.certificate, issuer] {
            #expect(!question.isProven(hasRecord: false, by: text, of: issuer))
        }
    }

    @Test("A machine believes only an answer with a valid proof", arguments: Answer.allCases)
    func registry(answer: Answer) async throws {
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            guard request.method == "POST", request.path == ["host-records"], answer != .refused,
                let message = try? Value(json: request.body)
            else { return HTTPServerResponse(status: 409, body: .bytes(Array("{}".utf8))) }
            let question = HostRecordQuestion(message)
            let other = HostRecordQuestion(certificate: question.certificate)
            let proof =
                switch answer {
                case .present: try? question.proof(hasRecord: true, by: authority)
                case .removed: try? question.proof(hasRecord: false, by: authority)
                case .changed: try? question.proof(hasRecord: true, by: authority)
                case .repeated: try? other.proof(hasRecord: false, by: authority)
                case .forged: try? question.proof(hasRecord: false, by: stranger)
                case .bare, .refused: String?.none
                }
            let document: Value = ["hasRecord": .bool(answer == .present), "proof": .string(proof ?? "")]
            return HTTPServerResponse(status: 201, body: .bytes(document.jsonBytes))
        }
        let engine = HTTPEngine(name: "registry")
        defer { engine.shutdown() }
        let directory = try TemporaryDirectory("registry")
        let issued = try issue("uid-1")
        let credentials = HostCredentials(
            authority: authority.certificatePEM, certificate: issued.certificatePEM, key: issued.privateKeyPEM)
        func identity(_ server: String) throws -> HostIdentity {
            try HostIdentity(
                credentials, name: "rack2", address: "127.0.0.1", port: 7421, server: server,
                path: directory.file("identity.json"))
        }
        let joined = try identity("http://127.0.0.1:\(server.port)")
        let conclusion: Bool? = await withTaskGroup(of: Void.self) { group in
            group.addTask { await server.run() }
            defer { group.cancelAll() }
            return await JoinedController(engine: engine).hasRecord(of: joined)
        }
        #expect(conclusion == answer.conclusion)
        let unknown = try identity("")
        #expect(await JoinedController(engine: engine).hasRecord(of: unknown) == nil)
    }
}
