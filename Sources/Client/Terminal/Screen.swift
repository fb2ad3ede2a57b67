import Model

/// Uses the whole terminal for a page that is redrawn.
///
/// At the end the terminal shows its previous content again.
///
/// This is the alternate screen of xterm, which all common terminals support.
final class Screen {
    private let console: Console
    private var isEntered = false

    init(_ console: Console) {
        self.console = console
    }

    /// Switches to the alternate screen, hides the cursor, and lets the terminal cut long lines.
    func enter() throws {
        isEntered = true
        try console.control("\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l")
    }

    /// Restores the terminal.
    ///
    /// Further calls do nothing.
    func leave() {
        guard isEntered else { return }
        isEntered = false
        // If the terminal is closed, there is nothing to restore.
        try? console.control("\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l")
    }

    /// Draws lines from the top.
    ///
    /// If they do not fit, the last line shows how many are missing.
    func draw(_ lines: [String]) throws {
        let height = max(2, console.rows ?? 24)
        var shown = lines[...]
        if lines.count > height {
            shown = lines.prefix(height - 1)
            shown.append(
                console.paint(
                    .dim, "... \((lines.count - height + 1).counted("more line")); enlarge the terminal to see them"))
        }
        try console.draw(Array(shown))
    }
}
