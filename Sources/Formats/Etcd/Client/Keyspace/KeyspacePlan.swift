/// Plans the order in which the pages of a keyspace are read; it makes no requests.
///
/// etcd needs time for every key in the range of a request, even for keys beyond the limit, and blocks writers during
/// this time. Every request should therefore end near the end of its page, although the keys are unknown. The first
/// request shows some keys, and their distances are used to estimate the next cuts. If a range has too many keys,
/// further requests with closer cuts read the rest. If it has few, the next cuts are farther apart. The ranges between
/// the cuts always cover every key exactly once.
///
/// etcd has no limit in bytes, and the next values may be a million times larger than the last. An answer that is too large
/// is therefore refused, and its keys are read in much smaller pages. Only the next key to deliver may have any size.
///
/// The pieces are in key order: pieces that were requested or received, followed by pieces that are not split yet.
/// Delivered pieces are removed.
struct KeyspacePlan {
    /// A request to send.
    struct Fetch: Sendable, Hashable {
        let id: Int
        let range: KeyRange
        let limit: Int
        /// The size in bytes above which the answer is refused; nil for any size.
        let byteLimit: Int?
    }

    /// The properties of an answer.
    struct Page: Sendable {
        /// The number of keys in the answer.
        let keyCount: Int
        /// The number of keys in the range.
        let count: Int64
        /// The size of the answer in bytes.
        let byteCount: Int
        /// A sample of the keys in order.
        ///
        /// It ends with the last key of the page.
        let sample: [[UInt8]]
    }

    /// How a piece is split.
    private struct Cutting {
        /// The ID of the piece, which also marks the ranges that were cut from it.
        let group: Int
        /// The distance between cuts; nil if the piece is not split further.
        var scale: KeyScale?
        /// The number of keys in the piece and in its pending ranges; nil if it is unknown.
        var keys: Int?
        /// The number of changes to the scale, so that several answers for one estimate change it only once.
        var generation = 0
        /// The number of empty ranges before it.
        ///
        /// While it is not zero, only one range is requested at a time.
        var emptyRanges = 0
    }

    private enum State {
        case uncut(Cutting)
        case underWay(Fetch, Cutting, share: Double)
        case here(id: Int)
    }

    private struct Piece {
        var start: [UInt8]
        var end: [UInt8]?
        var state: State
    }

    private let options: KeyspaceReader.Options
    private var pieces: [Piece] = []
    /// The keys just before a piece that was not received yet, by the start of the piece.
    private var trails: [[UInt8]: KeyTrail] = [:]
    /// The target number of keys between two cuts.
    private var limit: Int
    /// The highest `limit` after a request has asked for too much, and for how many more keys that applies.
    private var restraint: (limit: Int, keys: Int) = (0, 0)
    /// Whether the last key alone was larger than a page may be.
    private var isOversized: Bool = false
    private var nextID = 0
    private var nextGroup = 1
    private var occupied = 0
    /// The ranges between the given cuts that are not pieces yet.
    private var later: ArraySlice<(start: [UInt8], end: [UInt8]?)> = []

    init(range: KeyRange, options: KeyspaceReader.Options) {
        self.options = options
        limit = min(options.firstPageKeys, options.maximumPageKeys)
        guard !range.isEmpty else { return }
        let cuts: [[UInt8]] = options.cuts.filter { $0 != range.start && range.contains($0) }
        let ends: [[UInt8]?] = cuts.map { $0 } + [range.upperBound]
        later = zip([range.start] + cuts, ends).map { (start: $0, end: $1) }[...]
    }

    var isFinished: Bool { pieces.isEmpty && later.isEmpty }

    /// The next request to send; nil if enough requests or answers are pending.
    mutating func nextFetch() -> Fetch? {
        if nextUncut() == nil, occupied < window, let (start, end) = later.popFirst() {
            pieces.append(Piece(start: start, end: end, state: .uncut(Cutting(group: nextGroup, scale: nil))))
            nextGroup += 1
        }
        guard let (index, cutting) = nextUncut(),
            // The first piece can always be requested. Otherwise the answers after it would wait forever.
            occupied < window || index == 0
        else { return nil }
        nextID += 1
        occupied += 1
        let piece = pieces[index]
        let cut = cutting.scale?.cut(after: piece.start, before: piece.end)
        let fetch: Fetch = Fetch(
            id: nextID, range: Self.range(from: piece.start, to: cut?.key ?? piece.end), limit: ceiling,
            byteLimit: index == 0 && ceiling == 1 ? nil : options.largestPage)
        let state = State.underWay(fetch, cutting, share: cut?.share ?? 0)
        if let cut {
            pieces[index].start = cut.key
            pieces.insert(Piece(start: piece.start, end: cut.key, state: state), at: index)
        } else {
            pieces[index].state = state
        }
        return fetch
    }

    /// Records that an answer was too large, so that its range is requested again.
    mutating func refuse(_ id: Int) {
        let (index, fetch, _, _) = pending(id)
        pieces[index].state = .uncut(Cutting(group: nextGroup, scale: nil))
        nextGroup += 1
        occupied -= 1
        isOversized = fetch.limit == 1
        // The large values may be the last of these keys, and each refused answer costs the member its whole size.
        restrain(to: fetch.limit / 64, for: fetch.limit)
    }

    /// Records an answer.
    mutating func complete(_ id: Int, _ page: Page) {
        let (index, fetch, cutting, share) = pending(id)
        pieces[index].state = .here(id: id)
        adaptLimit(to: page)
        var trail = trails.removeValue(forKey: pieces[index].start) ?? KeyTrail()
        trail.append(page)

        let rest = Int(page.count) - page.keyCount
        if rest > 0, let last = page.sample.last {
            // The reader has asked for fewer keys after a timeout.
            if page.keyCount < fetch.limit { restrain(to: page.keyCount, for: fetch.limit * 16) }
            let remainder = last + [0]
            let end = pieces[index].end
            let scale = rest <= ceiling ? nil : measure(trail, from: remainder, to: end)
            let state = State.uncut(Cutting(group: nextGroup, scale: scale, keys: rest))
            nextGroup += 1
            pieces[index].end = remainder
            pieces.insert(Piece(start: remainder, end: end, state: state), at: index + 1)
        }
        learn(from: page, trail, cutting, share)
        if pieces.indices.contains(index + 1), pieces[index + 1].start == pieces[index].end, !isHere(index + 1) {
            trails[pieces[index + 1].start] = trail
        }
    }

    /// The next answer to deliver; nil if it has not arrived yet.
    mutating func nextDelivery() -> Int? {
        guard case .here(let id) = pieces.first?.state else { return nil }
        pieces.removeFirst()
        occupied -= 1
        return id
    }

    /// The limit of a request.
    ///
    /// It is higher than the target, so that a slightly wrong cut needs no second request.
    private var ceiling: Int { limit + limit / 2 }

    /// The number of keys between two cuts above which the distance is measured again.
    private var most: Int { limit * 3 }

    /// How many pages are requested or kept at the same time.
    private var window: Int { isOversized ? 1 : options.pagesInFlight }

    private func pending(_ id: Int) -> (index: Int, fetch: Fetch, cutting: Cutting, share: Double) {
        for (index, piece) in pieces.enumerated() {
            guard case .underWay(let fetch, let cutting, let share) = piece.state, fetch.id == id else { continue }
            return (index, fetch, cutting, share)
        }
        preconditionFailure("An answer must belong to a pending request.")
    }

    private mutating func restrain(to most: Int, for keys: Int) {
        restraint = (max(most, 1), keys)
        limit = min(limit, restraint.limit)
    }

    private func isHere(_ index: Int) -> Bool {
        if case .here = pieces[index].state { true } else { false }
    }

    private func nextUncut() -> (index: Int, cutting: Cutting)? {
        for index in pieces.indices {
            guard case .uncut(let cutting) = pieces[index].state else { continue }
            // If the last range was empty, wait for the next one before requesting more.
            if cutting.emptyRanges > 0, index > 0, case .underWay = pieces[index - 1].state { continue }
            return (index, cutting)
        }
        return nil
    }

    private func measure(_ trail: KeyTrail, from start: [UInt8], to end: [UInt8]?) -> KeyScale? {
        trail.scale(wanted: limit, most: most) { $0.cut(after: start, before: end) != nil }
    }

    /// Adjusts the cuts of the piece to which this answer belongs.
    private mutating func learn(from page: Page, _ trail: KeyTrail, _ cutting: Cutting, _ share: Double) {
        for index in pieces.indices {
            guard case .uncut(var rest) = pieces[index].state, rest.group == cutting.group else { continue }
            rest.keys = rest.keys.map { $0 - Int(page.count) }
            if rest.keys == 0 {
                // The ranges that were cut from the piece contain all its keys, so the rest is empty.
                pieces.remove(at: index)
                return
            }
            // Several answers for one estimate change it only once.
            if let scale = rest.scale, rest.generation == cutting.generation {
                rest.generation += 1
                rest.emptyRanges = page.count == 0 ? rest.emptyRanges + 1 : 0
                if page.count == 0 {
                    rest.scale = widened(scale, rest, from: pieces[index].start)
                } else if Int(page.count) > most {
                    rest.scale = measure(trail, from: pieces[index].start, to: pieces[index].end) ?? scale
                } else if Int(page.count) < limit / 2, share > 0 {
                    rest.scale = scale.widened(by: min(Double(limit) * share / Double(page.count), 8))
                }
            }
            if let keys = rest.keys, keys <= ceiling { rest.scale = nil }
            pieces[index].state = .uncut(rest)
            return
        }
    }

    /// The distance to the next cut after an empty range.
    ///
    /// If few keys remain, the distance grows quickly. If many remain, it grows level by level: one subtree after the
    /// last cut, then eight, then the next higher level. A range that is too wide would make the member count most of
    /// the keys repeatedly. Long keys have too many levels for either way, so each step leaves out half of them.
    private func widened(_ scale: KeyScale, _ rest: Cutting, from start: [UInt8]) -> KeyScale {
        if start.count > 128, rest.emptyRanges > 8 {
            return KeyScale(depth: start.count / 2, steps: 1, alphabet: KeyAlphabet(samples: [start[start.count / 2]]))
        }
        guard let keys = rest.keys, keys > limit * 8 else {
            return scale.widened(by: Double(1 << (3 * min(rest.emptyRanges, 10))))
        }
        let depth = start.count - 1
        let steps = scale.depth == depth ? scale.steps * 8 : 1
        return KeyScale(depth: depth, steps: steps, alphabet: KeyAlphabet(samples: [start[depth]]))
    }

    /// Keeps the size of pages near the target.
    ///
    /// Later values may be a thousand times larger, so the limit at most doubles from page to page, but decreases
    /// immediately.
    private mutating func adaptLimit(to page: Page) {
        guard page.keyCount > 0 else { return }
        let fitting = options.pageBytes / max(page.byteCount / page.keyCount, 1)
        isOversized = page.byteCount > options.largestPage
        restraint.keys -= page.keyCount
        limit = min(max(fitting, 1), options.maximumPageKeys, limit * 2, restraint.keys > 0 ? restraint.limit : .max)
    }

    private static func range(from start: [UInt8], to end: [UInt8]?) -> KeyRange {
        end.map { .range(start, before: $0) } ?? .from(start)
    }
}
