import CPlatform
import Glibc

/// An SMTP server, which libcurl talks to.
public struct MailServer: Sendable {
    /// The URL: `smtp://host:587`, or `smtps://host:465` with TLS from the start.
    public var url: String
    /// The user and the password; nil for a server that requires none.
    public var login: (user: String, password: String)?
    /// The trusted certificates, as PEM text, instead of those of the system.
    public var certificateAuthority: String?
    /// Whether messages may be sent without encryption if the server does not offer it.
    public var allowsPlainText: Bool

    public init(
        url: String, login: (user: String, password: String)? = nil, certificateAuthority: String? = nil,
        allowsPlainText: Bool = false
    ) {
        self.url = url
        self.login = login
        self.certificateAuthority = certificateAuthority
        self.allowsPlainText = allowsPlainText
    }

    /// A password is never sent without encryption.
    var requiresEncryption: Bool { login != nil || !allowsPlainText }
}

public struct MailMessage: Sendable {
    public var sender: String
    public var recipients: [String]
    /// The header fields (RFC 5322) in ASCII, without those of MIME, which libcurl adds.
    public var headers: [String]
    public var text: String

    public init(sender: String, recipients: [String], headers: [String], text: String) {
        self.sender = sender
        self.recipients = recipients
        self.headers = headers
        self.text = text
    }

    /// Sends the e-mail, and blocks the thread until the server has accepted or refused it.
    ///
    /// - Throws: ``MailError``. After a timeout the server may have accepted the e-mail.
    public func send(to server: MailServer, timeout: Duration) throws(MailError) {
        // OpenSSL may write to a broken connection, which causes SIGPIPE on this thread.
        var pipe = sigset_t()
        sigemptyset(&pipe)
        sigaddset(&pipe, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &pipe, nil)
        let milliseconds = timeout / .milliseconds(1)
        do throws(TransferFailure) {
            try sendMail(self, to: server, milliseconds: max(1, Int(milliseconds)))
        } catch {
            throw MailError(error, server: server.url)
        }
    }
}

/// The reason why an e-mail was not sent.
public struct MailError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The server, the problem and the remedy.
    public let description: String

    init(_ failure: TransferFailure, server: String) {
        guard case .library(let code, let detail) = failure else {
            description = "\(server): \(failure.sentence)"
            return
        }
        let isRefusal = detail.utf8.prefix(3).allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        let problem =
            switch code {
            case 28: "no answer in time"
            case 64: "the server does not offer STARTTLS; use smtps://"
            case 67: "the server refuses the user name or the password; check the Secret"
            case 8, 55, 56, 70: isRefusal && !detail.isEmpty ? "the server refuses the message" : ""
            default: ""
            }
        if problem.isEmpty {
            description = "\(server): \(failure.sentence)"
        } else {
            description = "\(server): \(problem)" + (detail.isEmpty ? "" : " (\(detail))")
        }
    }
}
