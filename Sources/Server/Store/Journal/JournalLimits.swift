internal import Model

/// How much the journal keeps, and what it gives up first.
struct JournalLimits: Sendable {
    /// About what a file or an etcd needs for a page beside its bytes.
    static let overhead: Int = 160

    /// The bytes of one subject's weeks; one commit of a shared log can rewrite them all.
    var subject: Int = 1 << 20
    /// The bytes of all subjects: an eighth of the default quota of etcd.
    var total: Int = 256 << 20

    /// The largest size for each subject with which all fit, so that only the largest ones lose entries.
    func share(among sizes: [Int], reserved: Int = 0) -> Int {
        var room: Int = max(0, total - reserved)
        for (index, size) in sizes.map({ min($0, subject) }).sorted().enumerated() {
            let even: Int = room / (sizes.count - index)
            if size > even { return even }
            room -= size
        }
        return subject
    }

    /// Something that a limit can cut.
    struct Piece: Equatable {
        /// The order of cutting.
        enum Worth: Comparable {
            /// One of very many of its sort, which must not push out others.
            case crowded
            case note
            case notable
            case grave
        }

        var worth: Worth
        var end: Timestamp
        var byteCount: Int
    }

    /// From this number on, the entries of one sort are a crowd.
    private static let crowd: Int = 200

    static func pieces(of entries: [PageEntry]) -> [Piece] {
        let sorts: [[String]] = entries.map { entry in
            switch entry {
            case .incident(let incident):
                [incident.code.rawValue, incident.severity.rawValue, incident.impact.rawValue]
            case .change(let change): [change.user, change.kind, change.action.rawValue, "\(change.isDangerous)"]
            }
        }
        var later: [[String]: Int] = [:]
        var pieces: [Piece] = entries.map { Piece(worth: worth(of: $0), end: $0.end, byteCount: $0.byteCount) }
        for index in pieces.indices.sorted(by: { pieces[$0].end > pieces[$1].end }) {
            later[sorts[index], default: 0] += 1
            if later[sorts[index], default: 0] > crowd { pieces[index].worth = .crowded }
        }
        return pieces
    }

    private static func worth(of entry: PageEntry) -> Piece.Worth {
        switch entry {
        case .incident(let incident):
            if incident.severity == .critical || [.noQuorum, .noWrites].contains(incident.impact) { return .grave }
            return incident.severity == .info ? .note : .notable
        case .change(let change):
            if change.isDangerous || change.beginsOrEndsCluster { return .grave }
            return change.user.isEmpty && change.isPlanned ? .note : .notable
        }
    }

    /// The indexes of the pieces that free some bytes: the least important ones, and of those the oldest.
    static func cut(_ pieces: [Piece], by byteCount: Int) -> Set<Int> {
        var rest: Int = byteCount
        let order: [Int] = pieces.indices.sorted {
            (pieces[$0].worth, pieces[$0].end) < (pieces[$1].worth, pieces[$1].end)
        }
        return Set(
            order.prefix { index in
                defer { rest -= pieces[index].byteCount }
                return rest > 0
            })
    }
}

extension Incident {
    static let mostMembers: Int = 16

    /// The incident as it is stored: in whole seconds, and with texts of limited length.
    var limited: Incident {
        var result: Incident = self
        result.start = start.wholeSeconds
        result.end = end.map { max($0, start).wholeSeconds }
        result.members = members.prefix(Self.mostMembers).map { $0.shortened(to: 256) }
        result.source = source.shortened(to: 320)
        result.message = message.shortened(to: 800)
        result.endedBy = endedBy.shortened(to: 300)
        result.plannedWork = plannedWork.shortened(to: 300)
        result.spells = []
        return result
    }
}

extension RecordedChange {
    private static let most: (fields: Int, effects: Int) = (24, 12)

    /// The change as it is stored: in milliseconds, and with lists and texts of limited length.
    var limited: RecordedChange {
        var result: RecordedChange = self
        result.time = Timestamp(journalMilliseconds: time.journalMilliseconds)
        result.end = end.map { Timestamp(journalMilliseconds: max($0, time).journalMilliseconds) }
        result.user = user.shortened(to: 256)
        result.name = name.shortened(to: 256)
        result.changedFields = changedFields.prefix(Self.most.fields).map { field in
            ChangedField(
                field.path.shortened(to: 200), from: field.from?.shortened(to: 200), to: field.to?.shortened(to: 200))
        }
        result.omittedFields += changedFields.count - result.changedFields.count
        result.effects = effects.prefix(Self.most.effects).map { $0.shortened(to: 400) }
        if effects.count > Self.most.effects { result.effects.append("and \(effects.count - Self.most.effects) more") }
        return result
    }
}

extension String {
    /// The text, or its beginning and an ellipsis, in at most so many bytes.
    fileprivate func shortened(to byteCount: Int) -> String {
        guard utf8.count > byteCount else { return self }
        var room: Int = byteCount - "…".utf8.count
        let kept: Substring.UnicodeScalarView = unicodeScalars.prefix { scalar in
            room -= UTF8.width(scalar)
            return room >= 0
        }
        return String(kept) + "…"
    }
}
