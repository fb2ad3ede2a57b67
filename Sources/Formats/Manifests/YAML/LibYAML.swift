// The only file that uses libyaml.
import CYAML
public import Model

/// Turns the bytes of YAML text into events.
///
/// It is not `Sendable`, because it owns C memory; one reader uses it.
final class LibYAMLParser {
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let input: UnsafeMutableBufferPointer<UInt8>

    /// Copies the bytes, because libyaml reads them until the last event.
    init(_ bytes: [UInt8]) {
        parser = .allocate(capacity: 1)
        input = .allocate(capacity: max(bytes.count, 1))
        _ = input.update(fromContentsOf: bytes)
        precondition(yaml_parser_initialize(parser) == 1, "libyaml fails here only if memory is exhausted")
        yaml_parser_set_input_string(parser, input.baseAddress, bytes.count)
    }

    deinit {
        yaml_parser_delete(parser)
        parser.deallocate()
        input.deallocate()
    }

    /// The next event; must not be called after `streamEnd`.
    ///
    /// - Throws: `YAMLError` if the text is not valid YAML; the parser cannot be used afterwards.
    func next() throws(YAMLError) -> YAMLEvent {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { throw failure }
        defer { yaml_event_delete(&event) }
        return Self.event(event)
    }

    private static func event(_ event: yaml_event_t) -> YAMLEvent {
        func make(
            _ kind: YAMLEvent.Kind, anchor: UnsafeMutablePointer<yaml_char_t>? = nil,
            tag: UnsafeMutablePointer<yaml_char_t>? = nil
        ) -> YAMLEvent {
            YAMLEvent(
                kind: kind, anchor: anchor.map { String(cString: $0) }, tag: tag.map { String(cString: $0) },
                line: event.start_mark.line + 1, start: event.start_mark.index, offset: event.end_mark.index)
        }
        switch event.type {
        case YAML_STREAM_START_EVENT, YAML_NO_EVENT: return make(.streamStart)
        case YAML_STREAM_END_EVENT: return make(.streamEnd)
        case YAML_DOCUMENT_START_EVENT: return make(.documentStart)
        case YAML_DOCUMENT_END_EVENT: return make(.documentEnd)
        case YAML_ALIAS_EVENT: return make(.alias(of: String(cString: event.data.alias.anchor)))
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            return make(
                .scalar(text: text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE), anchor: scalar.anchor,
                tag: scalar.tag)
        case YAML_SEQUENCE_START_EVENT:
            let start = event.data.sequence_start
            return make(.sequenceStart, anchor: start.anchor, tag: start.tag)
        case YAML_SEQUENCE_END_EVENT: return make(.sequenceEnd)
        case YAML_MAPPING_START_EVENT:
            let start = event.data.mapping_start
            return make(.mappingStart, anchor: start.anchor, tag: start.tag)
        default: return make(.mappingEnd)
        }
    }

    private var failure: YAMLError {
        let state = parser.pointee
        let problem = state.problem.map { String(cString: $0) } ?? "memory is exhausted"
        guard state.error != YAML_READER_ERROR else {
            let before = input.prefix(min(Int(state.problem_offset), input.count))
            let line = 1 + before.count { $0 == UInt8(ascii: "\n") }
            return YAMLError(line: line, message: LibYAMLProblem.aboutBytes(problem, value: Int(state.problem_value)))
        }
        // libyaml has converted its buffer to UTF-8, and its scanner stops at the wrong character.
        let unread = UnsafeBufferPointer(start: state.buffer.pointer, count: min(4, state.unread))
        let libraryProblem = LibYAMLProblem(
            problem: problem, context: state.context.map { String(cString: $0) } ?? "",
            contextLine: state.context_mark.line + 1, character: String(decoding: unread, as: UTF8.self).first,
            falseSpaceLine: falseSpaceLine(before: state.problem_mark))
        return YAMLError(line: state.problem_mark.line + 1, message: libraryProblem.message)
    }

    /// The line of a mark, or the line before it, if a non-breaking space there can be the cause of the error.
    private func falseSpaceLine(before mark: yaml_mark_t) -> Int? {
        if character(at: mark) == "\u{A0}" { return mark.line + 1 }
        let lines = input.split(
            separator: UInt8(ascii: "\n"), maxSplits: mark.line + 1, omittingEmptySubsequences: false)
        return [mark.line, mark.line + 1].first { number in
            lines.indices.contains(number - 1)
                && LibYAMLProblem.needsSpace(in: String(decoding: lines[number - 1], as: UTF8.self))
        }
    }

    /// The character at a mark; nil at the end of a line.
    private func character(at mark: yaml_mark_t) -> Character? {
        // Marks count lines and characters, not bytes.
        let lines = input.split(separator: UInt8(ascii: "\n"), maxSplits: mark.line, omittingEmptySubsequences: false)
        guard lines.count > mark.line else { return nil }
        let rest = lines[mark.line].prefix { $0 != UInt8(ascii: "\n") }
        let scalars = String(decoding: rest, as: UTF8.self).unicodeScalars
        return scalars.dropFirst(mark.column).first.map(Character.init)
    }
}

extension Value {
    /// The value as YAML in the style of kubectl: blocks, quotes only where required, `|` for text with several lines.
    public var yaml: String { LibYAMLEmitter().text(of: self) }
}

/// Writes one document.
private final class LibYAMLEmitter {
    private let emitter: UnsafeMutablePointer<yaml_emitter_t> = .allocate(capacity: 1)
    private var output: [UInt8] = []

    init() {
        precondition(yaml_emitter_initialize(emitter) == 1, "libyaml fails here only if memory is exhausted")
        yaml_emitter_set_unicode(emitter, 1)
        yaml_emitter_set_width(emitter, -1)
        yaml_emitter_set_output(
            emitter,
            { owner, bytes, count in
                guard let owner else { return 0 }
                Unmanaged<LibYAMLEmitter>.fromOpaque(owner).takeUnretainedValue().output +=
                    UnsafeBufferPointer(start: bytes, count: count)
                return 1
            }, Unmanaged.passUnretained(self).toOpaque())
    }

    deinit {
        yaml_emitter_delete(emitter)
        emitter.deallocate()
    }

    /// The stream gets no end, because callers join documents.
    func text(of value: Value) -> String {
        emit { yaml_stream_start_event_initialize($0, YAML_UTF8_ENCODING) }
        emit { yaml_document_start_event_initialize($0, nil, nil, nil, 1) }
        write(value)
        emit { yaml_document_end_event_initialize($0, 1) }
        return String(decoding: output, as: UTF8.self)
    }

    private func write(_ value: Value) {
        switch value {
        case .object(let members):
            emit { yaml_mapping_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_MAPPING_STYLE) }
            for member in members {
                write(.string(member.key))
                write(member.value)
            }
            emit(yaml_mapping_end_event_initialize)
        case .array(let elements):
            emit { yaml_sequence_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_SEQUENCE_STYLE) }
            elements.forEach(write)
            emit(yaml_sequence_end_event_initialize)
        case .string(let text): write(text, as: YAMLStyle(for: text))
        // Numbers, booleans and null have the same form in JSON and YAML.
        default: write(value.json, as: .plain)
        }
    }

    private func write(_ text: String, as style: YAMLStyle) {
        let form: yaml_scalar_style_t =
            switch style {
            case .plain: YAML_PLAIN_SCALAR_STYLE
            case .quoted: YAML_DOUBLE_QUOTED_SCALAR_STYLE
            case .block: YAML_LITERAL_SCALAR_STYLE
            }
        emit { yaml_scalar_event_initialize($0, nil, nil, text, Int32(text.utf8.count), 1, 1, form) }
    }

    private func emit(_ initialize: (UnsafeMutablePointer<yaml_event_t>?) -> Int32) {
        var event: yaml_event_t = yaml_event_t()
        let isWritten: Bool = initialize(&event) == 1 && yaml_emitter_emit(emitter, &event) == 1
        precondition(isWritten, "libyaml fails here only if memory is exhausted")
    }
}
