internal import CPlatform
import Glibc
import Model
import Synchronization
// Nearly every command paints text or prints a table.
@_exported public import Terminal

/// The outputs of a command: results go to `output`, messages and errors to `errors`.
///
/// Names and messages come from records and servers, so they may contain control characters for terminals. The console
/// replaces these characters in all lines for people, and in documents if they go to a terminal. Only the emphasis of
/// the console's own ``paint`` is kept.
public struct Console: Sendable {
    /// An output takes no more text.
    ///
    /// The command ends then: without an error if the reader has closed the output, as `head` does.
    public struct OutputClosed: Error, Equatable {
        /// Why the text cannot be written, such as "no space left on device"; nil if the reader has closed the output.
        public let reason: String?

        public init(reason: String? = nil) {
            self.reason = reason
        }

        /// The error for the user; nil if the reader has closed the output.
        var failure: CommandFailure? { reason.map { CommandFailure("cannot write the output: \($0)") } }
    }

    /// Whether standard output is a terminal, so that lines can be coloured and rewritten.
    public let isTerminal: Bool
    public let errorsAreTerminal: Bool
    /// The emphasis of text.
    public private(set) var paint: Paint
    /// The height of the terminal in lines; nil if it is unknown.
    private let height: @Sendable () -> Int?
    /// The width of the terminal in columns; nil if it is unknown.
    private let width: @Sendable () -> Int?
    private var output: @Sendable (String) throws(OutputClosed) -> Void
    private var errors: @Sendable (String) throws(OutputClosed) -> Void
    /// Writes bytes that need not be text; nil to write them as text.
    private let data: (@Sendable ([UInt8]) throws(OutputClosed) -> Void)?
    private let progress = OpenProgress()
    /// Whether documents are left out, because the result of the command replaces them.
    private var dropsDocuments: Bool = false

    /// Creates a console that writes with two functions.
    public init(
        isTerminal: Bool = false, errorsAreTerminal: Bool = false, usesColour: Bool = false,
        height: @escaping @Sendable () -> Int? = { nil }, width: @escaping @Sendable () -> Int? = { nil },
        output: @escaping @Sendable (String) throws(OutputClosed) -> Void,
        errors: @escaping @Sendable (String) throws(OutputClosed) -> Void,
        data: (@Sendable ([UInt8]) throws(OutputClosed) -> Void)? = nil
    ) {
        self.isTerminal = isTerminal
        self.errorsAreTerminal = errorsAreTerminal
        paint = Paint(isEnabled: usesColour, seal: String(UInt64.random(in: 0 ... .max)))
        self.height = height
        self.width = width
        self.output = output
        self.errors = errors
        self.data = data
    }

    /// Creates a console for the standard output and error of this process.
    ///
    /// The environment decides on colours.
    public static func standard(environment: [String: String]) -> Console {
        let isTerminal = isatty(STDOUT_FILENO) == 1
        return Console(
            isTerminal: isTerminal, errorsAreTerminal: isatty(STDERR_FILENO) == 1,
            usesColour: Self.wantsColour(environment, isTerminal: isTerminal),
            height: {
                let rows = Int(lodestone_terminal_rows(STDOUT_FILENO))
                return rows > 0 ? rows : nil
            },
            width: { Self.columns(environment, ofTerminal: Int(lodestone_terminal_columns(STDOUT_FILENO))) },
            output: { (text) throws(OutputClosed) in try write(text, to: STDOUT_FILENO) },
            errors: { (text) throws(OutputClosed) in
                do throws(OutputClosed) {
                    try write(text, to: STDERR_FILENO)
                } catch {
                    // A message that cannot be stored does not change the result of the command.
                    guard error.reason != nil else { throw error }
                }
            },
            data: { (bytes) throws(OutputClosed) in try write(bytes, to: STDOUT_FILENO) })
    }

    /// A console that discards all text.
    static let silent = Console(
        output: { (_) throws(OutputClosed) in }, errors: { (_) throws(OutputClosed) in })

    /// Whether the environment allows colours (no-color.org, bixense.com/clicolors).
    ///
    /// `NO_COLOR` always switches colours off. Output that is not a terminal is coloured only with `CLICOLOR_FORCE`.
    static func wantsColour(_ environment: [String: String], isTerminal: Bool) -> Bool {
        guard environment["NO_COLOR", default: ""].isEmpty else { return false }
        if !["", "0"].contains(environment["CLICOLOR_FORCE", default: ""]) { return true }
        return isTerminal && environment["TERM"] != "dumb" && environment["CLICOLOR"] != "0"
    }

    /// The width for text: that of `COLUMNS`, or else of the terminal; nil if neither is known.
    static func columns(_ environment: [String: String], ofTerminal own: Int) -> Int? {
        [environment["COLUMNS"].flatMap { Int($0) } ?? 0, own].first { $0 > 0 }
    }

    /// The paint of a page that fits the present width of the terminal; in a pipe or a file, lines stay whole.
    var page: Paint { paint.fitted(to: isTerminal ? width() : nil) }

    func coloured(_ colour: CommonOptions.Colour) -> Console {
        let usesColour: Bool =
            switch colour {
            case .auto: paint.isEnabled
            case .always: true
            case .never: false
            }
        var console = self
        console.paint = Paint(isEnabled: usesColour, seal: String(UInt64.random(in: 0 ... .max)))
        return console
    }

    /// The console whose output passes through a filter.
    func filtered(by filter: TemplateFilter) -> Console {
        Console(
            errorsAreTerminal: errorsAreTerminal,
            output: { (text) throws(OutputClosed) in try self.write(try filter.text(for: text)) }, errors: errors)
    }

    /// The console that leaves standard output to a result; lines for people go to standard error or nowhere.
    func withoutOutput(keepingText keepsText: Bool) -> Console {
        var console = Console(
            errorsAreTerminal: errorsAreTerminal, output: keepsText ? errors : Self.silent.output, errors: errors)
        console.dropsDocuments = true
        return console
    }

    /// The console for a command that changes several records.
    ///
    /// If the reader closes an output, as `grep -q` does, the command continues and the rest of its text is lost.
    var forSeveralChanges: Console {
        var console = self
        console.output = Self.tolerant(output)
        console.errors = Self.tolerant(errors)
        return console
    }

    private static func tolerant(
        _ write: @escaping @Sendable (String) throws(OutputClosed) -> Void
    ) -> @Sendable (String) throws(OutputClosed) -> Void {
        { (text) throws(OutputClosed) in
            do throws(OutputClosed) {
                try write(text)
            } catch {
                guard error.reason == nil else { throw error }
            }
        }
    }

    /// The current height of the terminal in lines; nil if it is unknown.
    var rows: Int? { height() }

    /// Writes a line of the result for people to standard output.
    public func print(_ line: String = "") throws(OutputClosed) { try output(paint.finished(line) + "\n") }

    /// Writes lines of the result for people at once.
    func print(lines: [String]) throws(OutputClosed) {
        if !lines.isEmpty { try print(lines.joined(separator: "\n")) }
    }

    /// Writes a document for programs to standard output.
    ///
    /// Control characters are replaced only on a terminal.
    public func write(_ text: String) throws(OutputClosed) {
        if !dropsDocuments { try output(isTerminal ? paint.finished(text) : text) }
    }

    /// Writes bytes to standard output, unchanged except on a terminal.
    func write(bytes: [UInt8]) throws(OutputClosed) {
        guard !isTerminal, let data else { return try write(String(decoding: bytes, as: UTF8.self)) }
        try data(bytes)
    }

    /// Writes a message to standard error, separate from the result.
    ///
    /// A progress line ends first.
    public func note(_ line: String) throws(OutputClosed) {
        try errors((progress.end() ? "\n" : "") + paint.finished(line) + "\n")
    }

    /// Shows a progress line in place of the last one on standard error, which must be a terminal.
    ///
    /// The terminal cuts a long line: only the last row of a wrapped line could be replaced.
    func rewriteNote(_ line: String) throws(OutputClosed) {
        progress.begin()
        try errors("\r\u{1B}[?7l" + Self.joined(paint.finished(line)) + "\u{1B}[K\u{1B}[?7h")
    }

    /// Ends the progress line on standard error, if there is one.
    func endProgress() throws(OutputClosed) {
        if progress.end() { try errors("\n") }
    }

    /// Sends a control sequence to the terminal.
    func control(_ sequence: String) throws(OutputClosed) { try output(sequence) }

    /// Draws lines from the top of the terminal and clears the rest.
    func draw(_ lines: [String]) throws(OutputClosed) {
        // Each line is cleared after its text. Clearing the whole page first would cause flicker.
        let page = lines.map { Self.joined(paint.finished($0)) + "\u{1B}[K" }.joined(separator: "\r\n")
        try output("\u{1B}[H" + page + "\u{1B}[J")
    }

    /// The text as a single line.
    ///
    /// The positions of later lines depend on it.
    private static func joined(_ text: String) -> String {
        text.contains("\n") ? text.replacing("\n", with: " ") : text
    }

    private static func write(_ text: String, to descriptor: CInt) throws(OutputClosed) {
        try write(Array(text.utf8), to: descriptor)
    }

    private static func write(_ bytes: [UInt8], to descriptor: CInt) throws(OutputClosed) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count < 0 else {
                rest = rest.dropFirst(count)
                continue
            }
            let code = errno
            switch code {
            case EINTR: break
            case EAGAIN:
                var waiting = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&waiting, 1, -1)
            case EPIPE: throw OutputClosed()
            default: throw OutputClosed(reason: String(cString: strerror(code)).lowercased())
            }
        }
    }
}

/// Whether standard error ends with a progress line that has no line feed yet.
///
/// All copies of a console share it.
private final class OpenProgress: Sendable {
    private let isOpen = Atomic<Bool>(false)

    func begin() { isOpen.store(true, ordering: .relaxed) }

    /// Returns whether there was a progress line.
    func end() -> Bool { isOpen.exchange(false, ordering: .relaxed) }
}

extension Console {
    /// Asks on the terminal whether to do what `verb` says.
    ///
    /// - Throws: `CommandFailure` if there is no terminal.
    func ask(_ question: String, to verb: String) throws -> Bool {
        guard errorsAreTerminal else {
            throw CommandFailure("nothing was changed; to \(verb) without a question, add --yes")
        }
        try note("\(question) [y/N]")
        return ["y", "yes"].contains(readLine()?.lowercased())
    }

    /// Writes a sentence about the result: to standard error if programs read standard output in this format.
    func state(_ sentence: String, besides format: OutputFormat) throws(OutputClosed) {
        switch format {
        case .table, .wide: try print(sentence)
        case .json, .yaml, .name: try note(sentence)
        }
    }

    /// Writes a record in this format; for people a sentence instead.
    func show(_ record: Value, as format: OutputFormat, or sentence: String) throws(OutputClosed) {
        switch format {
        case .table, .wide: try print(sentence)
        case .json, .yaml: try write(format.text(of: record))
        case .name: try print(record.reference)
        }
    }
}
