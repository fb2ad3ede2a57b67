import Crypto
package import Model

extension EtcdKey {
    /// The key in a form that ``init(argument:)`` reads: `\xNN` always stands for one byte.
    package var argument: String {
        let text: String = description
        // Other keys have their backslashes escaped already.
        guard bytes.contains(UInt8(ascii: "\\")), bytes.elementsEqual(text.utf8) else { return text }
        return text.replacing("\\x", with: "\\x5cx")
    }

    /// A document of the API with this form of the key in its field `key`.
    func named(in document: consuming Value) -> Value {
        document["key"] = .string(argument)
        return document
    }

    /// Reads a key from the command line, in the form in which `lodestone keys` prints it.
    package init(argument: String) {
        var bytes: [UInt8] = []
        var rest = Array(argument.utf8)[...]
        while let byte = rest.popFirst() {
            let digits = String(decoding: rest.dropFirst().prefix(2), as: UTF8.self)
            if byte == UInt8(ascii: "\\"), rest.first == UInt8(ascii: "x"), let escaped = Hex.decode(digits),
                escaped.count == 1
            {
                bytes += escaped
                rest = rest.dropFirst(3)
            } else {
                bytes.append(byte)
            }
        }
        self.init(bytes)
    }
}
