/// Gives numbers to a limited count of names, so that requests can be counted without strings.
struct NameNumbers {
    /// The number for a name that the log does not have.
    static let unknown: Int = 0
    /// The number for all names that came after the table was full.
    static let overflow: Int = 1
    /// The size in bytes at which names and keys are cut.
    static let longestName: Int = 384

    let capacity: Int
    private(set) var names: [[UInt8]] = [[], []]
    private var numbers: [UInt64: Int] = [:]

    init(capacity: Int) { self.capacity = capacity }

    /// The number of a name, which is added if it is new.
    mutating func number(of name: Bytes?) -> Int {
        guard let name = name?.prefix(Self.longestName) else { return Self.unknown }
        let hash = name.hash()
        if let known = numbers[hash] { return known }
        guard numbers.count < capacity else { return Self.overflow }
        numbers[hash] = names.count
        names.append(Array(name.buffer))
        return names.count - 1
    }
}
