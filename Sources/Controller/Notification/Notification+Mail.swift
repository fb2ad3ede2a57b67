import Crypto
import Model
import Plans
import Transport

/// The form of an e-mail (RFC 5322).
extension Notification {
    func mail(for receiver: EmailReceiver) -> MailMessage {
        let host = receiver.from.split(separator: "@").last ?? "localhost"
        let lines = [
            "Date: \(Self.date(time))", "From: Lodestone <\(receiver.from)>",
            "To: \(receiver.to.joined(separator: ",\r\n "))", "Subject: \(Self.header(subject))",
            "Message-ID: <\(Hex.encode(RandomBytes.make(count: 12)))@\(host)>", "Auto-Submitted: auto-generated",
            "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: quoted-printable", "", Self.quotedPrintable(text),
        ]
        return MailMessage(
            sender: receiver.from, recipients: receiver.to, content: Array(lines.joined(separator: "\r\n").utf8))
    }

    private static func date(_ time: Timestamp) -> String {
        let date = CivilDate(secondsSinceEpoch: time.secondsSinceEpoch)
        let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let clock = time.description.dropFirst(11).prefix(8)
        return "\(days[Int(date.weekday)]), \(date.day) \(months[Int(date.month) - 1]) \(date.year) \(clock) +0000"
    }

    /// A header value: plain text if it is short ASCII, else encoded words (RFC 2047), so that no text ends the header.
    private static func header(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { (0x20...0x7e).contains($0) } && !text.contains("=?")
        guard !isPlain || text.utf8.count > 200 else { return text }
        var words: [String] = []
        var word: [UInt8] = []
        // An encoded word has at most 75 characters and whole characters only.
        for character in text {
            let bytes = Array(String(character).utf8)
            if word.count + bytes.count > 42, !word.isEmpty {
                words.append(Base64.encode(word))
                word = []
            }
            word += bytes
        }
        words.append(Base64.encode(word))
        return words.map { "=?utf-8?B?\($0)?=" }.joined(separator: "\r\n ")
    }

    /// Text in lines of at most 76 characters, with every byte that is not plain ASCII as `=XX` (RFC 2045, 6.7).
    private static func quotedPrintable(_ text: String) -> String {
        let digits = Array("0123456789ABCDEF".utf8)
        var output: [UInt8] = []
        var length = 0
        func append(_ piece: [UInt8]) {
            if length + piece.count > 75 {
                output += Array("=\r\n".utf8)
                length = 0
            }
            output += piece
            length += piece.count
        }
        let bytes = Array(text.utf8)
        for (index, byte) in bytes.enumerated() {
            let endsLine = index + 1 == bytes.count || bytes[index + 1] == UInt8(ascii: "\n")
            switch byte {
            case UInt8(ascii: "\n"):
                output += Array("\r\n".utf8)
                length = 0
            case UInt8(ascii: " ") where !endsLine, 0x21...0x3c, 0x3e...0x7e: append([byte])
            default: append([UInt8(ascii: "="), digits[Int(byte >> 4)], digits[Int(byte & 15)]])
            }
        }
        return String(decoding: output, as: UTF8.self)
    }
}
