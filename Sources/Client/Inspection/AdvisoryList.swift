import Inspectors
import Model

/// The known defects of one version of etcd, as `lodestone advisories` shows them.
struct AdvisoryList: Structure {
    var version: String = ""
    var isSupported: Bool?
    var recommended: String = ""
    var advisories: [ListedAdvisory] = []

    init() {}

    /// Lists the defects of a version; with `use`, only those that may matter for a cluster.
    init(of version: EtcdVersion, in use: AdvisoryUse? = nil) {
        self.version = version.description
        let (line, successor) = (ReleaseLine.of(version), ReleaseLine.supported(after: version))
        isSupported = successor == nil ? line?.isSupported : false
        recommended = (successor ?? line).map { max($0.newest, version).description } ?? ""
        let defects =
            use.map { AdvisoryTable.defects(of: version, in: $0) }
            ?? AdvisoryTable.all.map { ($0, $0.conditionNames.isEmpty) }
        advisories = defects.compactMap { advisory, isCertain in
            advisory.releases(around: version).map { ListedAdvisory(advisory, [$0], isCertain: isCertain) }
        }
    }

    /// The defects of all versions.
    static var everything: AdvisoryList {
        var list = AdvisoryList()
        list.advisories = AdvisoryTable.all.map {
            ListedAdvisory($0, $0.releases, isCertain: $0.conditionNames.isEmpty)
        }
        return list
    }

    static let fields: [Field<AdvisoryList>] = [
        Field("version", \.version, "The version of etcd; missing in the list of all versions."),
        Field("supported", \.isSupported, "Whether its minor version gets fixes; missing if that is unknown."),
        Field("recommended", \.recommended, "The newest release of the nearest minor version that gets fixes."),
        Field("advisories", \.advisories, "The defects, the gravest first."),
    ]

    func lines(_ paint: Paint) -> [String] {
        [headline] + advisories.flatMap { [""] + $0.lines(paint) }
    }

    private var headline: String {
        let count = "\(advisories.count) known \(advisories.count == 1 ? "defect" : "defects")"
        guard !version.isEmpty else { return "All versions of etcd: \(count)." }
        guard let isSupported else { return "etcd \(version) is newer than this list; its defects are unknown." }
        if isSupported, let release = EtcdVersion(version), let line = ReleaseLine.of(release), release > line.newest {
            return "etcd \(version): \(count). It is newer than this list, so it can have others, or have fixed some."
        }
        let advice = recommended == version ? "It is the newest release of its line." : "Upgrade to \(recommended)."
        return "etcd \(version): \(count). \(isSupported ? "" : "Its line gets no fixes any more. ")\(advice)"
    }
}

struct ListedAdvisory: Structure {
    var id: String = ""
    var severity: String = ""
    var kind: String = ""
    var isCertain: Bool = false
    var conditions: [String] = []
    var affected: [String] = []
    var fixedIn: [String] = []
    var summary: String = ""
    var workaround: String = ""

    init() {}

    init(_ advisory: Advisory, _ releases: [Advisory.Releases], isCertain: Bool) {
        (id, severity, kind) = (advisory.id, "\(advisory.severity)", advisory.kind)
        (self.isCertain, conditions) = (isCertain, advisory.conditionNames)
        affected = releases.map(\.first.description)
        fixedIn = releases.compactMap { $0.fixed?.description }
        (summary, workaround) = (advisory.summary, advisory.remedy)
    }

    static let fields: [Field<ListedAdvisory>] = [
        Field("id", \.id, "The name, which never changes; a CVE number if there is one."),
        Field("severity", \.severity, "How much it matters: critical, high, medium or low."),
        Field("kind", \.kind, "What it causes, such as data-loss or security."),
        Field("certain", \.isCertain, "Whether all its conditions are known to hold."),
        Field("conditions", \.conditions, "What must be true for it to matter."),
        Field("affectedFrom", \.affected, "The first release with the defect, for each minor version."),
        Field("fixedIn", \.fixedIn, "The first release without the defect, for each minor version that has one."),
        Field("summary", \.summary, "The defect."),
        Field("workaround", \.workaround, "What helps besides a fixed release."),
    ]

    func lines(_ paint: Paint) -> [String] {
        let fix = fixedIn.isEmpty ? "not fixed" : "fixed in \(fixedIn.joined(separator: ", "))"
        let head = "\(paint(.bold, id))  \(severity), \(kind); from \(affected.joined(separator: ", ")); \(fix)"
        let doubt = isCertain ? [] : ["  Applies only with: \(conditions.map(Self.words).joined(separator: ", "))."]
        return [head, "  \(summary)"] + doubt + (workaround.isEmpty ? [] : ["  Workaround: \(workaround)"])
    }

    /// A condition in words, where its name does not say enough.
    private static func words(_ condition: String) -> String {
        [
            "use": "certain requests of clients", "history": "certain earlier changes of members",
            "content": "certain data", "auth": "authentication",
        ][condition] ?? condition
    }
}
