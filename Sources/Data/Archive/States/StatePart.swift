import Model

/// A part of a state on its way from a storage to a file: first the plan, then the backup, then the change log.
package enum StatePart: Sendable, Equatable {
    /// What follows.
    case plan(StatePlan)
    /// The files of the control-plane nodes; only for a receiver that asks for them.
    case nodeFiles([NodeFileSet])
    /// What is known about users and roles beyond the backup; with a plan alone, only their version.
    case rights(StateRights)
    /// Bytes of the backup, decrypted but still compressed.
    case content([UInt8])
    /// A plain segment of the change log.
    case segment(LogSegmentName, [UInt8])
    /// The sender has failed.
    case failure(ArchiveError)
    /// All parts were sent, and the stored bytes match their manifest.
    case end

    /// Passes the parts of a state to a function, in order.
    ///
    /// If it `verifiesFirst`, it reads all stored bytes before it makes its plan, and so passes damaged objects by.
    package typealias Feed = @Sendable (_ verifiesFirst: Bool, (StatePart) async throws -> Void) async throws -> Void

    /// The size of a frame's head: one byte for the kind, and four for the size of the content.
    private static let headSize: Int = 5
    /// The most bytes of a part that is no segment.
    private static let largestOther: Int = 256 << 20

    /// The part in a response of the controller.
    package var frame: [UInt8] {
        var line: [UInt8] = []
        if case .segment(let name, let bytes) = self {
            line = Array("\(name)\n".utf8)
            guard line.count + bytes.count <= UInt32.max else { return Self.failure(Self.tooLarge(name)).frame }
        }
        let (kind, content): (Unicode.Scalar, [UInt8]) =
            switch self {
            case .plan(let plan): ("P", plan.encoded.jsonBytes)
            case .nodeFiles(let sets): ("N", sets.encoded.jsonBytes)
            case .rights(let rights): ("R", rights.encoded.jsonBytes)
            case .content(let bytes): ("C", bytes)
            case .segment(_, let bytes): ("S", bytes)
            case .failure(let error):
                (
                    "F",
                    Value.array([error.code.rawValue, error.subject, error.detail, error.remedy].map(Value.string))
                        .jsonBytes
                )
            case .end: ("E", [])
            }
        let size: [UInt8] = withUnsafeBytes(of: UInt32(line.count + content.count).bigEndian) { Array($0) }
        return [UInt8(ascii: kind)] + size + line + content
    }

    private static func tooLarge(_ name: LogSegmentName) -> ArchiveError {
        ArchiveError(
            .unsupportedForm, "segment \(name) of the change log", "the controller cannot send more than 4 GiB at once",
            remedy: "read the storage without the controller, or choose a state that begins with a later backup")
    }

    /// Removes the first frame from received bytes; nil if it is not complete yet.
    ///
    /// - Throws: `ArchiveError` if the bytes are no frame.
    package static func take(from bytes: inout [UInt8]) throws(ArchiveError) -> StatePart? {
        guard bytes.count >= headSize else { return nil }
        let size = bytes[1..<headSize].reduce(0) { $0 << 8 | Int($1) }
        guard bytes[0] == UInt8(ascii: "S") || size <= Self.largestOther else {
            throw unknown
        }
        guard bytes.count >= headSize + size else { return nil }
        let (kind, content) = (Unicode.Scalar(bytes[0]), Array(bytes[headSize..<(headSize + size)]))
        bytes = Array(bytes[(headSize + size)...])
        switch kind {
        case "C": return .content(content)
        case "E": return .end
        case "N":
            guard let sets = NodeFileSet.list(in: content) else { throw unknown }
            return .nodeFiles(sets)
        case "P":
            var decoding: Decoding = Decoding.ignoringUnknownFields
            guard let document = try? Value(json: content), let plan = StatePlan.decode(document, &decoding) else {
                throw unknown
            }
            return .plan(plan)
        case "R":
            var decoding: Decoding = Decoding.ignoringUnknownFields
            guard let document = try? Value(json: content), let rights = StateRights.decode(document, &decoding) else {
                throw unknown
            }
            return .rights(rights)
        case "S":
            let line = content.prefix { $0 != UInt8(ascii: "\n") }
            guard let name = LogSegmentName(objectName: String(decoding: line, as: UTF8.self)) else { throw unknown }
            return .segment(name, Array(content.dropFirst(line.count + 1)))
        case "F":
            guard let texts = (try? Value(json: content))?.array?.compactMap(\.string), texts.count == 4 else {
                throw unknown
            }
            let code = ArchiveError.Code(rawValue: texts[0]) ?? .storageUnavailable
            return .failure(ArchiveError(code, texts[1], texts[2], remedy: texts[3]))
        default: throw unknown
        }
    }

    /// The size of the data in the part, in bytes.
    package var byteCount: Int {
        switch self {
        case .content(let bytes), .segment(_, let bytes): bytes.count
        case .plan, .nodeFiles, .rights, .failure, .end: 0
        }
    }

    /// The error for parts in an unknown form or order.
    static var unknown: ArchiveError {
        ArchiveError(
            .misconfigured, "the data from the controller", "its format is unknown",
            remedy: "compare the versions with `lodestone version`")
    }
}
