import Etcd
import Kubernetes
import Model

/// Counts requests by verb, resource, namespace, client and source, in tables of limited size.
struct RequestTables {
    /// The numbers of the names that describe a request.
    private struct Combination: Hashable {
        var verb: Int
        var resource: Int
        var namespace: Int
        var client: Int

        func hash(into hasher: inout Hasher) { hasher.combine(verb << 60 | resource << 40 | namespace << 20 | client) }
    }

    /// A request that is listed by itself.
    private struct Single {
        var request: RequestMerger.Request
        var key: [UInt8]?
    }

    /// How many resources, namespaces and clients are counted separately.
    static let mostNames: Int = 10_000
    /// How many combinations of verb, resource, namespace and client are counted separately.
    static let mostCombinations: Int = 50_000

    var clients: NameNumbers = NameNumbers(capacity: mostNames)
    var sources: NameNumbers = NameNumbers(capacity: 1000)
    private var resources: NameNumbers = NameNumbers(capacity: mostNames)
    private var namespaces: NameNumbers = NameNumbers(capacity: mostNames)

    private let options: LogAnalyzer.Options
    private var total: RequestFigures = RequestFigures()
    private var slow: Int64 = 0
    private var large: Int64 = 0
    private var harmless: Int64 = 0
    private var byVerb: [RequestFigures] = []
    private var byResource: [RequestFigures] = []
    private var byNamespace: [RequestFigures] = []
    private var byClient: [RequestFigures] = []
    private var bySource: [RequestFigures] = []
    private var combinations: [Combination: RequestFigures] = [:]
    private var hasMoreCombinations: Bool = false
    private var slowest: [Single] = []
    private var largest: [Single] = []
    /// A key with a slash after it.
    private var directory: [UInt8] = []

    init(_ options: LogAnalyzer.Options) { self.options = options }

    /// Counts a request if it is slow or large.
    mutating func add(_ request: RequestMerger.Request) {
        guard options.covers(request.time) else { return }
        let isSlow = request.duration >= options.slowNanoseconds
        let isLarge = request.bytes.map { $0 >= options.large.bytes } ?? false
        guard isSlow || isLarge else {
            harmless += 1
            return
        }
        (slow, large) = (slow + (isSlow ? 1 : 0), large + (isLarge ? 1 : 0))
        let one = RequestFigures(nanoseconds: request.duration, bytes: request.bytes)
        let (resource, namespace) = place(of: request)
        total.add(one)
        Self.add(one, to: &byVerb, at: request.verb.rawValue)
        Self.add(one, to: &byResource, at: resource)
        Self.add(one, to: &byNamespace, at: namespace)
        Self.add(one, to: &byClient, at: request.client)
        Self.add(one, to: &bySource, at: request.source)
        let names = Combination(
            verb: request.verb.rawValue, resource: resource, namespace: namespace, client: request.client)
        if combinations.count < Self.mostCombinations || combinations[names] != nil {
            combinations[names, default: RequestFigures()].add(one)
        } else {
            hasMoreCombinations = true
        }
        if isSlow { Self.rank(request, in: &slowest, count: options.rows) { $0.duration } }
        if isLarge { Self.rank(request, in: &largest, count: options.rows) { $0.bytes ?? 0 } }
    }

    private static func add(_ one: RequestFigures, to table: inout [RequestFigures], at number: Int) {
        while table.count <= number { table.append(RequestFigures()) }
        table[number].add(one)
    }

    private static func rank(
        _ request: RequestMerger.Request, in list: inout [Single], count: Int,
        by figure: (RequestMerger.Request) -> Int64
    ) {
        guard list.count < count || figure(list[list.count - 1].request) < figure(request) else { return }
        let index = list.firstIndex { figure($0.request) < figure(request) } ?? list.count
        var single = Single(request: request, key: request.key.map { Array($0.buffer) })
        single.request.key = nil
        list.insert(single, at: index)
        if list.count > count { list.removeLast() }
    }

    /// The numbers of the prefix that names the resource, and of the Kubernetes namespace.
    private mutating func place(of request: RequestMerger.Request) -> (resource: Int, namespace: Int) {
        guard let key = request.key else { return (NameNumbers.unknown, NameNumbers.unknown) }
        let lengths = KeyGrouping.kubernetes.prefixLengths(of: key.buffer)
        if lengths.namespace > 0 {
            let name = key.prefix(lengths.namespace - 1).dropFirst(lengths.prefix)
            return (resources.number(of: key.prefix(lengths.prefix)), namespaces.number(of: name))
        }
        let none = namespaces.number(of: key.prefix(0))
        guard KubernetesKeyParts.registryLength(of: key.buffer) != nil, key.last != .slash else {
            return (resources.number(of: lengths.prefix > 0 ? key.prefix(lengths.prefix) : key), none)
        }
        // An API server also asks for `/registry/pods`, without a slash.
        directory.removeAll(keepingCapacity: true)
        directory.append(contentsOf: key.buffer)
        directory.append(.slash)
        return directory.withUnsafeBytes { bytes in
            let length = KeyGrouping.kubernetes.prefixLengths(of: bytes).prefix
            return (resources.number(of: Bytes(bytes)?.prefix(length)), none)
        }
    }

    // MARK: The report

    /// Writes the figures into a report.
    func fill(_ report: inout LogReport) {
        (report.requests, report.slowRequests, report.largeRequests) = (total, slow, large)
        report.otherRequests = harmless
        let verb = { (number: Int) in RequestVerb.allCases[number].name }
        let resource = { (number: Int) in Self.name(number, in: resources, Self.resource) }
        let namespace = { (number: Int) in Self.name(number, in: namespaces) }
        let client = { (number: Int) in Self.name(number, in: clients) }
        report.byVerb = table(byVerb, verb)
        report.byResource = table(byResource, resource, capacity: resources.capacity)
        report.byNamespace = table(byNamespace, namespace, capacity: namespaces.capacity)
        report.byClient = table(byClient, client, capacity: clients.capacity)
        report.bySource = table(bySource, source, capacity: sources.capacity)
        let rows = combinations.sorted { left, right in
            let (first, second) = (left.key, right.key)
            return (options.order.figure(of: right.value), first.verb, first.resource, first.namespace, first.client)
                < (options.order.figure(of: left.value), second.verb, second.resource, second.namespace, second.client)
        }
        report.combined = RequestTable(
            rows: rows.prefix(options.rows).map { names, figures in
                let texts = [
                    verb(names.verb), resource(names.resource), namespace(names.namespace), client(names.client),
                ]
                return RequestTable.Row(names: texts, figures: figures)
            }, omittedRows: max(0, rows.count - options.rows),
            reachedLimit: hasMoreCombinations ? Self.mostCombinations : nil)
        func single(_ single: Single) -> SingleRequest {
            let request = single.request
            return SingleRequest(
                time: request.time.map { Timestamp(nanosecondsSinceEpoch: $0) }, source: source(request.source),
                verb: request.verb.name, key: single.key.map { EtcdKey($0).description }, isRange: request.isRange,
                client: client(request.client), duration: .nanoseconds(request.duration), bytes: request.bytes)
        }
        (report.slowest, report.largest) = (slowest.map(single), largest.map(single))
    }

    func source(_ number: Int) -> String? { Self.name(number, in: sources) }

    private func table(_ figures: [RequestFigures], _ name: (Int) -> String?, capacity: Int? = nil) -> RequestTable {
        let numbers = figures.indices.filter { figures[$0].count > 0 }.sorted {
            (options.order.figure(of: figures[$1]), $0) < (options.order.figure(of: figures[$0]), $1)
        }
        return RequestTable(
            rows: numbers.prefix(options.rows).map { RequestTable.Row(names: [name($0)], figures: figures[$0]) },
            omittedRows: max(0, numbers.count - options.rows),
            reachedLimit: numbers.contains(NameNumbers.overflow) ? capacity : nil)
    }

    private static func name(
        _ number: Int, in table: NameNumbers, _ text: ([UInt8]) -> String = { EtcdKey($0).description }
    ) -> String? {
        if number == NameNumbers.unknown { return nil }
        if number == NameNumbers.overflow { return RequestTable.overflowName }
        return table.names[number].isEmpty ? "" : text(table.names[number])
    }

    /// The name that kubectl has for the objects below a prefix; the prefix itself for other keys.
    private static func resource(_ prefix: [UInt8]) -> String {
        let object = prefix.last == .slash ? KubernetesKey(prefix + Array("name".utf8)) : nil
        return EtcdKey(object.map { Array($0.qualifiedResource.utf8) } ?? prefix).description
    }
}
