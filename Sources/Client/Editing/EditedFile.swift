import Glibc
import Model
import Programs
import System

/// A temporary file for an editor.
///
/// Only its owner can read it.
final class EditedFile: Sendable {
    /// The absolute path.
    let path: String
    private let directory: String

    /// Creates a directory for the file.
    ///
    /// Editors use the extension in `name` for syntax highlighting.
    init(named name: String, in session: Session) throws {
        let parent = session.environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
        var template = Array("\(parent)/lodestone-edit-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw CommandFailure(
                "cannot create a directory in \(parent): \(String(cString: strerror(errno)).lowercased()); set TMPDIR "
                    + "to a writable directory")
        }
        directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        path = "\(directory)/\(name)"
    }

    /// Opens the editor with a text.
    ///
    /// - Returns: the text after the editor has ended.
    func edit(_ text: String, in session: Session) async throws -> String {
        try Files.writePrivate(path, Array(text.utf8))
        let chosen = ["VISUAL", "EDITOR"].lazy.compactMap { session.environment[$0] }.first { !$0.isEmpty }
        // Without a terminal vi would wait for input without end.
        guard chosen != nil || isatty(STDIN_FILENO) == 1 else {
            throw CommandFailure("vi needs a terminal, but standard input is none; set EDITOR to another editor")
        }
        let editor = chosen ?? "vi"
        // EDITOR can contain arguments, such as "code --wait", so a shell splits it.
        let code: Int32
        do throws(Subprocess.Failure) {
            code = try await Subprocess(
                "/bin/sh", ["-c", "\(editor) \"$1\"", "sh", path], environment: session.environment,
                directory: session.workingDirectory
            ).run()
        } catch {
            throw CommandFailure("the editor \(editor) \(error); set EDITOR to an installed editor")
        }
        guard code == 0 else {
            throw CommandFailure(
                "the editor \(editor) ended with code \(code); nothing was changed. The file is still in \(path)")
        }
        return try Files.untrimmedText(path, limit: 16 << 20)
    }

    func remove() {
        unlink(path)
        rmdir(directory)
    }
}
