import Model

/// The cells of one row as JSON; ages are inserted when the row is written.
struct TableRow: Sendable {
    private enum Piece: Sendable {
        case text([UInt8])
        case age(Timestamp)
    }

    private let pieces: [Piece]
    /// Whether the row stays correct and can be cached.
    let isLasting: Bool

    /// Encodes the cells of a record; nil cells stand for a record that does not match its kind.
    init(name: String, _ cells: [TableCell]?) {
        var pieces: [Piece] = []
        var text = Value.string(name).jsonBytes
        var isLasting = true
        for cell in cells ?? [] {
            text.append(UInt8(ascii: ","))
            switch cell {
            case .lasting(let value): text += value.jsonBytes
            case .passing(let value):
                text += value.jsonBytes
                isLasting = false
            case .age(nil): text += "null".utf8
            case .age(let moment?):
                pieces += [.text(text), .age(moment)]
                text = []
            }
        }
        if !text.isEmpty { pieces.append(.text(text)) }
        self.pieces = pieces
        self.isLasting = isLasting
    }

    /// Appends the cells, with ages at this time.
    func append(to bytes: inout [UInt8], at moment: Timestamp) {
        for piece in pieces {
            switch piece {
            case .text(let text): bytes += text
            case .age(let since):
                bytes.append(UInt8(ascii: "\""))
                bytes += (moment - since).ageText.utf8
                bytes.append(UInt8(ascii: "\""))
            }
        }
    }
}
