import Manifests
import Model

/// The mistakes that the command and the controller have found in a set of manifests, of which none was applied.
struct FolderMistakes: Error, CustomStringConvertible {
    /// The most mistakes that are shown.
    private static let mostShown: Int = 2000

    /// A line for each mistake, in the order of the files; those of pruned records come last.
    let lines: [String]
    /// What is unknown about the rest of the set; nil if all was checked.
    var gap: String?
    var code: ExitCode = .failure

    /// Joins the problems of the files with those that the controller has found in `set.manifests + set.invalid`.
    init(_ set: ManifestSet, found: [ApplyProblem], files: [String]) {
        var located: [ManifestProblem] = set.problems
        var others: [String] = []
        let invalid: Set<String> = Set(set.invalid.compactMap { $0[path: "metadata", "name"]?.string })
        for problem in found {
            guard let index = problem.manifest else {
                let subject: String = problem.record.name.isEmpty ? "" : "\(problem.record.described): "
                others.append(subject + problem.message)
                continue
            }
            // The files have given the problems of an invalid record already, and a reference to it is no mistake.
            guard set.manifests.indices.contains(index), !Self.refers(problem, set.manifests[index], to: invalid) else {
                continue
            }
            located.append(Self.locate(problem, in: set.manifests[index]))
        }
        let order: [String: Int] = Dictionary(zip(files, 0...)) { first, _ in first }
        located.sort { (order[$0.file] ?? 0, $0.line) < (order[$1.file] ?? 0, $1.line) }
        lines = located.map(\.description) + others
        if !set.isWhole, lines.count > set.problems.count {
            gap = "correct the unreadable manifests first, because other records may refer to them"
        }
    }

    var description: String {
        let shown: [String] = ErrorLimit.lines(of: lines.joined(separator: "\n"), atMost: Self.mostShown)
        let end: String = "nothing was changed, because of \(lines.count.counted("mistake"))"
        return (shown + [end + (gap.map { "; \($0)" } ?? "")]).joined(separator: "\n")
    }

    /// Whether a problem is that of a reference to one of these names.
    private static func refers(_ problem: ApplyProblem, _ manifest: Manifest, to names: Set<String>) -> Bool {
        guard !names.isEmpty else { return false }
        guard !problem.path.steps.isEmpty else {
            return problem.reason == "NotFound" && names.contains(manifest.namespace)
        }
        guard problem.path.steps.first == .member("spec") else { return false }
        let value: Value? = problem.path.steps.reduce(Value?.some(manifest.document)) { value, step in
            switch step {
            case .member(let name): value?[name]
            case .element(let index): value?.array?.dropFirst(max(0, index)).first
            }
        }
        return (value?.string ?? value?["name"]?.string).map(names.contains) ?? false
    }

    private static func locate(_ problem: ApplyProblem, in manifest: Manifest) -> ManifestProblem {
        var message: String = problem.message
        if problem.isConflict { message += "; use --force-conflicts to take over the field" }
        // The manifest of another operator has no such field.
        if manifest.isConverted, ClearStorage.lacksKey(.init(field: "\(problem.path)", message: message)) {
            message += "; first run \"lodestone convert\", and edit its result"
        }
        return manifest.problem(at: problem.path, message)
    }
}

extension PlannedName {
    /// The record as the lines of `apply` name it: `etcdcluster/orders`.
    var reference: String { "\(kind.lowercased())/\(name)" }

    /// The reference after the namespace, if the kind has one.
    var qualified: String { namespace.isEmpty ? reference : "\(namespace)/\(reference)" }

    fileprivate var described: String {
        "\(kind) \"\(name)\"\(namespace.isEmpty ? "" : " in namespace \(namespace)")"
    }
}
