import Model
import TestSupport
import Testing

@testable import Traffic

/// Moves a stream at random moments between modelled members, and judges what its client sees.
struct WatchMoveTests {
    /// A watch as the client sees it.
    struct Seen {
        let key: UInt8
        var first: Int64
        var events: [Reply.Event] = []
        var isOver = false
    }

    struct Life {
        var random: SeededRandom
        let stream = RelayedWatchStream()
        let outlet = RecordedOutlet()
        var history: [ModelMember.Change] = []
        var revision: Int64 = 1
        var compacted: Int64 = 0
        var member = ModelMember(revision: 1)
        /// The parts on their way from the member, each with the bytes that remain of its message.
        var wire: [(bytes: [UInt8], remaining: Int)] = []
        var now: Int64 = 0
        var asked: [Seen] = []
        var seen: [Int64: Seen] = [:]
        var cancelling: Set<Int64> = []
        var lastID: Int64 = 1_000
        var counts: [String: Int] = [:]

        mutating func draw(_ range: ClosedRange<Int64>) -> Int64 { Int64.random(in: range, using: &random) }

        func ask(_ request: Asked) throws { try request.bytes.lend { try stream.request($0, now: now, to: outlet) } }

        func attach() { stream.attach(at: StreamPlace(version: EtcdVersion(3, 5, 30)), now: now, to: outlet) }

        mutating func step() throws {
            switch draw(0...99) {
            case 0..<8:
                revision += 1
                for number in 0...draw(0...3) {
                    let event = Reply.Event(revision: revision, value: [UInt8(number)])
                    history.append(.init(key: UInt8(draw(0...2)), event: event))
                }
            case 8..<11 where seen.count + asked.count < 4:
                // Nothing is ever written to the key 3.
                let watch = Seen(
                    key: UInt8(draw(0...3)), first: draw(0...1) * draw(max(1, revision - 9)...revision + 1))
                asked.append(watch)
                lastID += 1
                try ask(
                    .create(
                        key: watch.key, start: watch.first, id: draw(0...1) * lastID, notices: draw(0...1) == 0,
                        fragments: draw(0...1) == 0))
            case 11:
                guard let id = seen.keys.sorted().randomElement(using: &random), cancelling.insert(id).inserted
                else { break }
                try ask(.cancel(id))
            case 12: try ask(.progress)
            case 13..<17:
                now += draw(0...20) * 1_000_000_000
                stream.tick(now: now, to: outlet)
            case 17 where draw(0...2) == 0: compacted = max(compacted, revision - draw(0...12))
            case 18..<21 where !stream.isInsideAnswer:
                try stream.detach(to: outlet)
                (member, wire, outlet.requests) = (ModelMember(revision: max(1, revision - draw(0...3))), [], [])
                attach()
                counts["moves", default: 0] += 1
            default: try work()
            }
            try judge()
        }

        /// One step of the member or the network.
        mutating func work() throws {
            switch draw(0...9) {
            case 0: member.revision = draw(member.revision...revision)
            case 1, 2: if !outlet.requests.isEmpty { member.take(try Asked(outlet.requests.removeFirst())) }
            case 3, 4: member.sync(history, compacted: compacted, using: &random)
            case 5, 6:
                for bytes in member.send(using: &random).map(\.bytes) {
                    let cut = Int(draw(0...1) * draw(0...Int64(bytes.count - 1)))
                    if cut > 0 { wire.append(([UInt8](bytes[..<cut]), bytes.count - cut)) }
                    wire.append(([UInt8](bytes[cut...]), 0))
                }
            default:
                guard !wire.isEmpty else { break }
                let part = wire.removeFirst()
                try part.bytes.lend { try stream.answer($0, remaining: part.remaining, now: now, to: outlet) }
            }
        }

        func due(_ watch: Seen, through last: Int64 = .max) -> [Reply.Event] {
            history.filter { $0.key == watch.key && $0.event.revision >= watch.first && $0.event.revision <= last }
                .map(\.event)
        }

        mutating func judge() throws {
            for answer in try outlet.takeAnswers().map({ try Reply($0) }) {
                if answer.isCreated {
                    try #require(!asked.isEmpty && seen[answer.id] == nil, "a second confirmation")
                    var watch = asked.removeFirst()
                    if watch.first == 0 { watch.first = answer.revision + 1 }
                    seen[answer.id] = watch
                } else if answer.id == -1 {
                    // As at etcd, progress can overtake the confirmation that a watch is cancelled.
                    for (id, watch) in seen where !watch.isOver && !cancelling.contains(id) {
                        try #require(watch.events == due(watch, through: answer.revision), "progress out of order")
                    }
                    counts["progress", default: 0] += 1
                } else {
                    try judge(answer, of: try #require(seen[answer.id], "an unknown ID"))
                }
            }
        }

        mutating func judge(_ answer: Reply, of watch: Seen) throws {
            if answer.compacted > 0 {
                try #require(!watch.isOver && answer.compacted <= compacted)
                seen[answer.id]?.isOver = true
                counts["compacted", default: 0] += 1
            } else if answer.isCancelled {
                try #require(cancelling.remove(answer.id) != nil, "an unwanted cancellation")
                seen[answer.id] = nil
            } else if answer.events.isEmpty {
                try #require(watch.events == due(watch, through: answer.revision), "a notice out of order")
            } else {
                let events = watch.events + answer.events
                try #require(!watch.isOver && due(watch).starts(with: events), "a lost or repeated event")
                seen[answer.id]?.events = events
                counts[answer.isFragment ? "fragments" : "events", default: 0] += 1
            }
        }

        mutating func run() throws {
            attach()
            for _ in 0..<600 { try step() }
            member.revision = revision
            while !member.isIdle || !wire.isEmpty || !outlet.requests.isEmpty {
                try work()
                try judge()
            }
            #expect(asked.isEmpty && cancelling.isEmpty)
            for watch in seen.values where !watch.isOver { #expect(watch.events == due(watch)) }
            #expect(stream.watchCount == seen.values.count { !$0.isOver })
        }
    }

    @Test func noEventIsLostOrRepeated() throws {
        var counts: [String: Int] = [:]
        for _ in 0..<(Soak.isLong ? 10_000 : 150) {
            var life = Life(random: TestSeed.generator())
            try life.run()
            counts.merge(life.counts, uniquingKeysWith: +)
        }
        #expect(Set(counts.keys) == ["moves", "progress", "compacted", "fragments", "events"])
    }
}
