/// How the timeline draws an entry; later cases cover earlier ones.
///
/// Each sign has its own shape or pattern, so that a page in black and white says the same.
enum TimelineSign: String, CaseIterable, Sendable {
    case unknown
    case planned
    case info
    case warning
    case critical
    case work
    case change

    init(_ entry: PeriodEntry) {
        switch entry.label {
        case .critical: self = .critical
        case .unknown: self = .unknown
        case .warning: self = .warning
        case .change, .planned, .info:
            let isMoment: Bool = entry.end ?? entry.time == entry.time && !entry.isContinuing
            switch entry.type {
            case .change: self = .change
            case .work: self = isMoment || entry.label != .planned ? .work : .planned
            case .incident, .unknown: self = entry.label == .planned ? .planned : .info
            }
        }
    }

    /// The height of a lane in pixels.
    static let laneHeight: String = "36"

    /// The patterns that the style sheet fills signs with.
    static let patterns: MarkupNode = {
        func pattern(_ name: String, _ outline: String) -> MarkupNode {
            MarkupNode(
                .pattern, with: [.id: "history-\(name)", .width: "5", .height: "5", .patternUnits: "userSpaceOnUse"],
                [MarkupNode(.path, "ink-\(name)", with: [.d: outline])])
        }
        let all: [MarkupNode] = [
            pattern("unknown", "M1.5 1.5h1.4v1.4H1.5z"), pattern("warning", "M-1 1l2-2M0 5l5-5M4 6l2-2"),
        ]
        return MarkupNode(.svg, "patterns", with: [.width: "0", .height: "0"], [MarkupNode(.defs, "", all)])
    }()

    var meaning: String {
        switch self {
        case .unknown: "Unknown"
        case .planned: "Planned work"
        case .info: "Info"
        case .warning: "Warning"
        case .critical: "Critical"
        case .work: "Action of the controller"
        case .change: "Change by a user"
        }
    }

    /// The sign by itself, for the legend and the list.
    var sample: MarkupNode {
        let shape: MarkupNode =
            outline == nil
            ? bar(x: "1", width: "14", y: self == .info ? 5 : 1, height: self == .info ? 2 : 10, [])
            : draw(x: "8", width: "0", [])
        return MarkupNode(.svg, "sample", with: [.width: "16", .height: "12"], [shape])
    }

    /// Whether the sign marks a moment, and has no width.
    var isMark: Bool { outline != nil }

    /// Draws the sign in a lane.
    func draw(x: String, width: String, _ children: [MarkupNode]) -> MarkupNode {
        if let outline {
            return MarkupNode(
                .svg, with: [.x: x], [MarkupNode(.path, "sign-\(rawValue)", with: [.d: outline], children)])
        }
        let (y, height): (Int, Int) =
            switch self {
            case .critical: (11, 14)
            case .warning: (25, 8)
            case .info: (33, 2)
            case .unknown, .planned, .work, .change: (1, 34)
            }
        return bar(x: x, width: width, y: y, height: height, children)
    }

    private func bar(x: String, width: String, y: Int, height: Int, _ children: [MarkupNode]) -> MarkupNode {
        MarkupNode(.rect, "sign-\(rawValue)", with: [.x: x, .y: "\(y)", .width: width, .height: "\(height)"], children)
    }

    private var outline: String? {
        switch self {
        case .change: "M-4.5 2h9L0 10z"
        case .work: "M0 2l4 4-4 4-4-4z"
        case .unknown, .planned, .info, .warning, .critical: nil
        }
    }
}
