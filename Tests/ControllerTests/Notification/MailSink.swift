import Glibc
import Synchronization
import TestSupport
import Threads

/// An SMTP server on loopback that keeps all messages; it knows neither STARTTLS nor passwords.
final class MailSink: Sendable {
    /// Everything that clients sent, line by line.
    private let received = Mutex<[String]>([])
    private let descriptor: Int32
    let url: String

    var lines: [String] { received.withLock(\.self) }

    init() throws {
        let (descriptor, port) = try TestSocket.listen(backlog: 16)
        self.descriptor = descriptor
        url = "smtp://127.0.0.1:\(port)"
        DetachedThread.start {
            while true {
                let client = accept(descriptor, nil, nil)
                if client < 0, errno == EINTR { continue }
                guard client >= 0 else { return }
                self.serve(client)
                close(client)
            }
        }
    }

    /// Closes the socket after its thread, which would otherwise take the clients of the next one with this number.
    deinit { close(descriptor) }

    /// Ends the server.
    func stop() { shutdown(descriptor, Int32(SHUT_RDWR)) }

    private func serve(_ client: Int32) {
        var (buffer, isData): ([UInt8], Bool) = ([], false)
        func say(_ text: String) { _ = send(client, text + "\r\n", text.utf8.count + 2, Int32(MSG_NOSIGNAL)) }
        say("220 ready")
        var chunk = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = recv(client, &chunk, chunk.count, 0)
            guard count > 0 else { return }
            buffer += chunk[..<count]
            while let end = buffer.firstIndex(of: UInt8(ascii: "\n")) {
                let line = String(decoding: buffer[..<end].filter { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
                buffer.removeSubrange(...end)
                received.withLock { $0.append(line) }
                if isData {
                    guard line == "." else { continue }
                    isData = false
                }
                switch line.prefix(4) {
                case "DATA":
                    isData = true
                    say("354 send the message")
                case "QUIT":
                    say("221 bye")
                    return
                case "RCPT" where line.contains("unknown"): say("550 5.1.1 no such user")
                default: say("250 ok")
                }
            }
        }
    }
}
