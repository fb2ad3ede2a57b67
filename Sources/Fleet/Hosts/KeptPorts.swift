import System

/// The ports of removed instances of gateways, which return to a gateway that is created again.
///
/// The file has a line `PORT=NUMBER OWNER` for each port; a later entry has a higher number.
struct KeptPorts {
    /// The oldest first.
    private var entries: [(port: Int, owner: String)] = []

    init() {}

    /// Reads the file; a missing one has no ports.
    init(at path: String) throws(NodeError) {
        var numbered: [(number: Int, port: Int, owner: String)] = []
        for (key, value) in KeyValueText(try LocalFiles.read(path) ?? []).values {
            let words: [Substring] = value.split(separator: " ")
            guard words.count == 2, let port = Int(key), let number = Int(words[0]) else { continue }
            numbered.append((number, port, String(words[1])))
        }
        entries = numbered.sorted { $0.number < $1.number }.map { ($0.port, $0.owner) }
    }

    /// All ports, the oldest first.
    var all: [Int] { entries.map(\.port) }

    /// The ports of one owner, the latest first.
    func ports(of owner: String) -> [Int] { entries.reversed().filter { $0.owner == owner }.map(\.port) }

    mutating func add(_ port: Int, for owner: String) { entries = entries.filter { $0.port != port } + [(port, owner)] }

    func store(at path: String) throws(NodeError) {
        var text: KeyValueText = KeyValueText()
        for (number, entry) in entries.enumerated() { text["\(entry.port)"] = "\(number) \(entry.owner)" }
        try LocalFiles.makeDirectory(LocalFiles.parent(path))
        let comment: String = "The ports of removed gateways, each with its order and its owner. Written by Lodestone."
        try LocalFiles.replace(path, with: text.bytes(comment: comment))
    }
}
