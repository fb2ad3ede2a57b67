import Model
import Store

/// The value of the key `log/head`: the format of the records and their newest revision, such as `4 1207`.
///
/// Each commit requires the whole value, so no controller writes to records of another format. Format 3 has only the
/// revision, and its controllers can read no other value.
struct LogHead: Equatable {
    private static let convertingMark: Substring = "converting"

    var format: Int64 = RecordFormat.current
    var revision: Int64
    /// Whether some records may still have the former format.
    var isConverting: Bool = false

    /// Whether this controller can read and change the records.
    var isCurrent: Bool { format == RecordFormat.current && !isConverting }

    var value: [UInt8] { Array("\(format) \(revision)\(isConverting ? " \(Self.convertingMark)" : "")".utf8) }

    /// Returns the revision of records that this controller can use.
    ///
    /// - Throws: `.unusable` for a newer format; `.unconverted` for a former one.
    func currentRevision() throws(CommitLogError) -> Int64 {
        guard format <= RecordFormat.current else {
            throw .unusable(
                reason: "a newer lodestone has converted its records (format \(format), this version supports up to "
                    + "\(RecordFormat.current)); upgrade this controller")
        }
        guard isCurrent else { throw .unconverted }
        return revision
    }
}

extension LogHead {
    /// Reads the value; nil if it is no head.
    init?(_ value: [UInt8]) {
        let words: [Substring] = String(decoding: value, as: UTF8.self).split(separator: " ")
        guard let first = words.first.flatMap({ Int64($0) }) else { return nil }
        if words.count == 1 {
            self.init(format: RecordFormat.oldest, revision: first)
        } else {
            guard let revision = Int64(words[1]) else { return nil }
            self.init(format: first, revision: revision, isConverting: words.last == Self.convertingMark)
        }
    }
}
