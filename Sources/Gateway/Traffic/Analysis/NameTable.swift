/// A row of a `NameTable`; it holds no references.
protocol NameTableRow: BitwiseCopyable {
    init()
    /// How much the row is worth keeping.
    var weight: Double { get }
}

/// A row of a table, as long as no other name has replaced it.
struct NamePlace: Equatable, BitwiseCopyable {
    var slot: Int = 0
    /// The hash of the name; 0 for no row.
    var tag: UInt64 = 0
}

/// A table of fixed size that keeps the heaviest rows of any number of names.
///
/// A name can be in one set of a few slots. A new name replaces the lightest row of its set, so a scan over millions
/// of keys replaces only its own rows. Counts are therefore never too high, and exact for rows that have stayed.
final class NameTable<Row: NameTableRow> {
    let capacity: Int
    let rows: UnsafeMutablePointer<Row>
    private let ways: Int
    private let tags: UnsafeMutablePointer<UInt64>
    private let names: KeyShelf

    /// Creates a table; `capacity` and `ways` are powers of two, and longer names than `nameBytes` are cut.
    init(capacity: Int, ways: Int = 8, nameBytes: Int) {
        (self.capacity, self.ways) = (capacity, ways)
        // A row is initialised with its first name, so unused slots occupy no memory.
        rows = .allocate(capacity: capacity)
        tags = .allocate(capacity: capacity)
        tags.initialize(repeating: 0, count: capacity)
        names = KeyShelf(capacity: capacity, keyBytes: nameBytes)
    }

    deinit {
        rows.deallocate()
        tags.deallocate()
    }

    /// Finds the row of a name, or creates it; `replacing` gets the row that it displaces.
    @inline(__always)
    func place(_ hash: UInt64, name: UnsafeRawBufferPointer, replacing: (Row) -> Void = { _ in }) -> NamePlace {
        let tag = hash | 1
        let first = Int(truncatingIfNeeded: hash >> 8) & (capacity - ways)
        for slot in first..<first + ways where tags[slot] == tag { return NamePlace(slot: slot, tag: tag) }
        var (lightest, least) = (first, Double.infinity)
        for slot in first..<first + ways {
            let weight = tags[slot] == 0 ? -1 : rows[slot].weight
            if weight < least { (lightest, least) = (slot, weight) }
        }
        if tags[lightest] != 0 { replacing(rows[lightest]) }
        tags[lightest] = tag
        (rows + lightest).initialize(to: Row())
        names.store(name, at: lightest)
        return NamePlace(slot: lightest, tag: tag)
    }

    /// The row at a place; nil if it was replaced or removed.
    @inline(__always)
    func row(at place: NamePlace) -> UnsafeMutablePointer<Row>? {
        place.tag != 0 && tags[place.slot] == place.tag ? rows + place.slot : nil
    }

    /// The row of a name; nil if it has none.
    func row(with hash: UInt64) -> Row? {
        let first = Int(truncatingIfNeeded: hash >> 8) & (capacity - ways)
        return (first..<first + ways).first { tags[$0] == hash | 1 }.map { rows[$0] }
    }

    /// Visits the slots that have a row.
    func forEach(_ body: (Int, inout Row) -> Void) {
        for slot in 0..<capacity where tags[slot] != 0 { body(slot, &rows[slot]) }
    }

    /// The slots of the rows with the highest measures above zero.
    func best(_ count: Int, by measure: (Row) -> Double) -> [Int] {
        var best: [(slot: Int, value: Double)] = []
        forEach { slot, row in
            let value = measure(row)
            guard value > (best.count == count ? best[count - 1].value : 0) else { return }
            best.insert((slot, value), at: best.firstIndex { $0.value < value } ?? best.count)
            if best.count > count { best.removeLast() }
        }
        return best.map(\.slot)
    }

    func remove(at slot: Int) { tags[slot] = 0 }

    func bytes(at slot: Int) -> [UInt8] { names.bytes(at: slot) }

    func text(at slot: Int) -> String { names.text(at: slot) }
}
