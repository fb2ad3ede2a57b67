import Crypto
import Model
import Plans
import Transport

/// The header of an e-mail (RFC 5322); libcurl encodes only the text.
extension Notification {
    func mail(for receiver: EmailReceiver) -> MailMessage {
        let host = receiver.from.split(separator: "@").last ?? "localhost"
        let headers: [String] = [
            "Date: \(Self.date(time))", "From: Lodestone <\(receiver.from)>",
            "To: \(receiver.to.joined(separator: ",\r\n "))", "Subject: \(Self.header(subject))",
            "Message-ID: <\(Hex.encode(RandomBytes.make(count: 12)))@\(host)>", "Auto-Submitted: auto-generated",
        ]
        return MailMessage(sender: receiver.from, recipients: receiver.to, headers: headers, text: text)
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
}
