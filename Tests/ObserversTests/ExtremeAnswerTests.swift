import Model
import TestSupport
import Testing

@testable import Etcd
@testable import Inspectors
@testable import Observers

/// Answers with extreme numbers go through the real readers to the inspectors; a trap ends the test program.
@Suite(.timeLimit(.minutes(30)))
struct ExtremeAnswerTests {
    private static let integers: [Int64] = [
        0, 1, -1, 2, 1000, 1 << 31, 1 << 32, 1 << 50, 1 << 50 + 1, 1 << 53, 1 << 62 - 1, 1 << 62, .max, .min,
    ]
    private static let texts =
        integers.map(String.init) + [
            "9.223372036854776e+18", "1.8446744073709552e+19", "4e18", "1e308", "-1e308", "1e-308", "0.5", "NaN",
            "+Inf", "-Inf", "", "0x10", "1h", "2562047h", "99999999999999999999h",
        ]
    private static let flags = [
        "heartbeat-interval", "election-timeout", "snapshot-count", "max-request-bytes", "quota-backend-bytes",
        "auto-compaction-retention", "auto-compaction-mode",
    ]
    private static let versions = [
        "3.4.23", "3.5.30", "3.6.14", "", "0.0.0", "3.\(Int.max).\(Int.max)", "\(Int.max).0.0",
    ]

    private static func status(_ numbers: [Int: Int64], version: String = "3.6.14", of member: UInt64 = 1)
        -> Evidence<StatusSample>
    {
        var writer = ProtobufWriter()
        writer.message(1) { header in
            header.uint64(1, 7)
            header.uint64(2, member)
            header.int64(3, numbers[1] ?? 5)
        }
        writer.string(2, version)
        writer.uint64(4, 1)
        for (field, number) in numbers.sorted(by: <) where field != 1 { writer.int64(field, number) }
        do {
            return .answered(StatusSample(try writer.bytes.withUnsafeBytes { try EtcdStatus(message: $0) }))
        } catch {
            return .failed(EvidenceFailure(.other, "\(error)"))
        }
    }

    private static func metrics(_ page: String) -> Evidence<MetricReading> {
        CheckupObserver.metrics(.answered(MetricsReader(CheckCatalogue.selection).read(Array(page.utf8))))
    }

    /// A page with all series that the checks read; one value in `odds` is any text, and the others are possible.
    private static func page(odds: Int, _ random: inout SeededRandom) -> String {
        let possible = ["0", "1", "0.5", "1e-308", "1000", "1e9", "1e15", "2e17"]
        return CheckCatalogue.selection.series.map { series in
            let labels = series.labels.sorted { $0.key < $1.key }.map { "\($0.key)=\"\($0.value.min() ?? "")\"" }
            let pool = Int.random(in: 0..<odds, using: &random) == 0 ? texts : possible
            let value = series == .processStart ? "1000" : pool.randomElement(using: &random) ?? ""
            return "\(series.name)\(labels.isEmpty ? "" : "{\(labels.joined(separator: ","))}") \(value)\n"
        }.joined()
    }

    private static func member(_ number: UInt64, _ random: inout SeededRandom) -> CheckupMember {
        var member = CheckupMember(name: "m\(number)", id: MemberID(number), endpoint: "http://m:1", isLearner: false)
        var numbers: [Int: Int64] = [:]
        for field in [1, 3, 5, 6, 7, 9, 12] {
            let largest = [3, 9].contains(field) ? MemberNumbers.largestAmount : MemberNumbers.largestRevision
            let isAny = field == 12 || Int.random(in: 0..<40, using: &random) == 0
            numbers[field] = integers.filter { isAny || (0...largest).contains($0) }.randomElement(using: &random)
        }
        member.status = status(numbers, version: versions.randomElement(using: &random) ?? "", of: number)
        member.metrics = metrics(page(odds: 300, &random))
        let arguments = flags.map { "--\($0)=\(texts.randomElement(using: &random) ?? "")" }
        let progress = [member.id ?? 0: UInt64(clamping: integers.randomElement(using: &random) ?? 0)]
        member.process = .answered(ProcessReport(arguments: ["etcd"] + arguments, progress: progress))
        return member
    }

    private static func health(_ checkup: CheckupObservation) -> HealthObservation {
        let members = checkup.members.map { seen in
            var member = MemberHealth(name: seen.name, id: seen.id, endpoint: seen.endpoint, isLearner: false)
            member.connection = .answered(.milliseconds(1))
            member.status = seen.status.map { Timed($0, .milliseconds(1)) }
            member.linearizableRead = seen.status.map { _ in .milliseconds(1) }
            return member
        }
        let quota = checkup.members.compactMap { $0.status.answer?.quota }.filter { $0 > 0 }.min()
        return HealthObservation(takenAt: checkup.takenAt, members: members, quota: quota.map { ByteCount($0) })
    }

    @Test("No numbers end an inspector, and a member whose answer is refused is never healthy")
    func generated() {
        var random = TestSeed.generator()
        var (accepted, refused) = (0, 0)
        for life in 0..<Soak.rounds(12, long: 3000) {
            var (memory, sampler, findings) = (CheckupMemory(), TrendSampler(), [Finding]())
            var time = Timestamp(secondsSinceEpoch: 1_800_000_000)
            for _ in 0..<9 {
                time = time + .seconds([1, 61, 700, 700, 1300].randomElement(using: &random) ?? 0)
                let members = (1...UInt64(1 + life % 3)).map { Self.member($0, &random) }
                let observation = CheckupObservation(takenAt: time, members: members)
                let checkup = CheckupInspector().inspect(
                    CheckupEvidence(observation), &memory, earlier: findings, isRequested: true)
                findings = checkup.findings
                let probes = Self.health(observation)
                let health = HealthInspector(thresholds: InspectionThresholds()).inspect(probes)
                _ = (sampler.sample(of: observation), sampler.sample(of: probes))
                if members.contains(where: { $0.status.answer == nil }) { #expect(health.verdict != .healthy) }
                for (member, evidence) in zip(members, checkup.evidence) where member.metrics.answer == nil {
                    #expect(evidence.verdict != .healthy)
                }
                let whole = members.count { $0.status.answer != nil && $0.metrics.answer != nil }
                (accepted, refused) = (accepted + whole, refused + members.count - whole)
            }
        }
        #expect(accepted > refused && refused > 0, "\(accepted) answers were accepted, and \(refused) refused")
    }

    /// The answers of members to a comparison: all give the same numbers, except for one in `odds`.
    private struct ComparedAnswers {
        private static let gauges = [
            "keys_total", "index_compaction_pause_duration_milliseconds_count", "compact_revision",
            "db_compaction_total_duration_milliseconds_count", "db_compaction_last",
        ].map { "etcd_debugging_mvcc_\($0)" }

        var random = TestSeed.generator()
        var (odds, usual): (Int, Int64) = (1, 1)

        private mutating func isOdd() -> Bool { Int.random(in: 0..<odds, using: &random) == 0 }

        private mutating func number(upTo limit: Int64 = .max) -> Int64 {
            isOdd() ? integers.randomElement(using: &random) ?? 0 : min(usual, limit)
        }

        private mutating func answer<Message: DecodableMessage & Sendable, Part>(
            _ fields: [Int], _ part: (Message) -> Part
        ) -> Evidence<Part> {
            var writer = ProtobufWriter()
            let revision = number()
            writer.message(1) { $0.int64(3, revision) }
            for field in fields {
                writer.int64(field, number(upTo: field == 2 ? 1 << 31 : MemberNumbers.largestAmount))
            }
            do {
                return .answered(part(try writer.bytes.withUnsafeBytes { try Message(decoding: $0) }))
            } catch {
                return .failed(EvidenceFailure(.other, "\(error)"))
            }
        }

        private mutating func revision() -> Evidence<Int64> {
            answer([]) { (range: RangeResponse) in range.header.revision }
        }

        private mutating func member(_ id: UInt64) -> ConsistencyMember {
            var member = ConsistencyMember(
                name: isOdd() ? "" : "m\(id)", id: MemberID(id), endpoint: "http://m:1", isLearner: isOdd())
            for _ in 0..<2 {
                var numbers: [Int: Int64] = [:]
                for field in [1, 3, 5, 6, 7, 9] {
                    numbers[field] = number(upTo: field % 6 == 3 ? MemberNumbers.largestAmount : .max)
                }
                let version = isOdd() ? versions.randomElement(using: &random) ?? "" : "3.6.14"
                member.samples.append(status(numbers, version: version, of: id))
            }
            member.memberIDs = .answered([MemberID(UInt64(bitPattern: number()))])
            let page = (Self.gauges + ["process_start_time_seconds"]).map { name in
                "\(name) \(isOdd() ? texts.randomElement(using: &random) ?? "" : "\(usual)")\n"
            }
            member.gauges = MemberGauges(metrics: Array(page.joined().utf8))
            return member
        }

        mutating func observation(of count: Int, at time: Timestamp) -> ConsistencyObservation {
            var seen = ConsistencyObservation(takenAt: time, members: (1...UInt64(count)).map { member($0) })
            for _ in 0..<2 {
                let reads = (0..<3).map { _ in (0..<count).map { _ in revision() } }
                seen.brackets.append(RevisionBracket(before: reads[0], members: reads[1], after: reads[2]))
                seen.inventories.append(
                    InventoryRound(
                        (0..<count).map { _ in
                            .answered([.lease(number()), .authRevision(UInt64(bitPattern: number()))])
                        }))
            }
            seen.trouble = seen.trouble(lagLimit: 1000)?.state
            return seen
        }

        mutating func round(of seen: ConsistencyObservation) -> ComparisonRound {
            var round = seen.emptyRound(at: usual, .hashes)
            for index in seen.leaderLast where seen.failure(of: index) == nil {
                round.keys[index] = answer([4]) { (range: RangeResponse) in range.count }
                round.hashes[index] = answer([2, 3]) { (hash: HashKV) in
                    HashAnswer(hash: hash.hash, compactRevision: hash.compactRevision)
                }
            }
            return round
        }
    }

    @Test("No numbers end a comparison, and only members with equal, accepted answers are consistent")
    func comparisons() {
        var (answers, verdicts) = (ComparedAnswers(), Set<Verdict>())
        let possible = Self.integers.filter { (0...MemberNumbers.largestRevision).contains($0) }
        for life in 0..<Soak.rounds(60, long: 10_000) {
            answers.odds = [2, 20, 1000][life % 3]
            answers.usual = possible.randomElement(using: &answers.random) ?? 1
            var order = ComparisonOrder(isRequested: false)
            for run in 0..<Int64(3) {
                var seen = answers.observation(
                    of: 1 + life % 5, at: Timestamp(secondsSinceEpoch: 1_800_000_000 + run * 600))
                // The last run follows a start of the controller.
                if let earlier = run == 1 ? order.earlier : EarlierComparison.recorded(order.recorded, of: seen) {
                    EarlierComparison.carry(earlier, into: &seen)
                }
                let kept = KeptHashChoice(seen, earlier: order.earlier, isHashAllowed: HoldRule().allows(seen.keyCount))
                #expect(kept?.time ?? seen.takenAt <= seen.takenAt)
                let plan = ComparisonPlan(seen, order, limit: HoldRule.standardLimit, ComparisonBudget())
                if plan.step == .compare(.hashes) { #expect(seen.bytesInUse < 8 << 20) }
                if plan.step != .keep {
                    (seen.rounds, seen.comparedAt) = ([answers.round(of: seen), answers.round(of: seen)], seen.takenAt)
                }
                let judgement = ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen)
                (order.earlier, order.recorded) = (seen, judgement.evidence)
                verdicts.insert(judgement.verdict)
                guard judgement.verdict == .consistent else { continue }
                let hashes = seen.voters.map { seen.rounds.last?.hashes[$0].answer?.hash }
                #expect(seen.answering.count == seen.members.count && !hashes.contains(nil) && Set(hashes).count <= 1)
            }
        }
        #expect(verdicts.isSuperset(of: [.consistent, .diverged, .unknown]))
    }

    @Test(
        "A Status with an impossible number is refused with that number",
        arguments: [(1, -1), (1, .max), (3, -5), (3, 1 << 50 + 1), (5, -1), (6, 1 << 62), (9, .min)] as [(Int, Int64)])
    func impossibleStatus(field: Int, number: Int64) {
        #expect(Self.status([field: number]).failure?.message.contains("impossible value \(number)") == true)
    }

    @Test(
        "A quota that no database can reach is switched off",
        arguments: [(2 << 30, 2 << 30), (1 << 50, 1 << 50), (.max, -1), (.min, -1), (-1, -1)] as [(Int64, Int64)])
    func quota(reported: Int64, counted: Int64) {
        #expect(Self.status([12: reported]).answer?.quota == counted)
        #expect(
            Self.metrics("etcd_server_quota_backend_bytes \(Double(reported))\n").answer?[.quota] == Double(counted))
    }

    @Test("Metrics with an impossible value make the checkup Unknown, with the name of the series")
    func impossibleMetrics() {
        var member = CheckupMember(name: "m1", id: 1, endpoint: "http://m:1", isLearner: false)
        member.status = Self.status([3: 100, 9: 100], version: "3.6.14")
        member.metrics = Self.metrics("etcd_server_has_leader 1\nprocess_open_fds 1e300\n")
        var memory = CheckupMemory()
        let judgement = CheckupInspector().inspect(
            CheckupEvidence(CheckupObservation(takenAt: .now, members: [member])), &memory, isRequested: true)
        let skew = judgement.checks.first { $0.name == "skew" }
        #expect(skew?.verdict == .unknown)
        #expect(skew?.message.contains("impossible value for process_open_fds") == true)
        // A process without a limit of files reports the largest number.
        #expect(Self.metrics("process_max_fds 1.8446744073709552e+19\n").failure == nil)
    }

    @Test("Damaged pages give possible numbers or none")
    func damagedPages() throws {
        var random = TestSeed.generator()
        let reader = MetricsReader(CheckCatalogue.selection)
        let vars = #"{"cmdline":["etcd"],"raft.status":{"progress":{"1f":{"match":9223372036854775807}}}}"#
        let pages = [Array(Self.page(odds: 3, &random).utf8), Array(vars.utf8)]
        let signs = Array("{}[]\"\\=, \n#e9-.".utf8) + [0, 0xff]
        for round in 0..<Soak.rounds(200, long: 100_000) {
            var page = pages[round % 2]
            for _ in 0...page.count / 50 {
                page[Int.random(in: page.indices, using: &random)] = try #require(signs.randomElement(using: &random))
            }
            page.removeLast(Int.random(in: 0..<20, using: &random))
            let reading = reader.read(page, peers: [1])
            let values = CheckCatalogue.selection.series.compactMap { reading[$0] }
            #expect(values.allSatisfy { $0 >= -1 && $0 <= Double(MemberNumbers.largestRevision) })
            let progress = CheckupObserver.process(String(decoding: page, as: UTF8.self)).answer?.progress ?? [:]
            #expect(progress.values.allSatisfy { $0 <= Int64.max })
        }
    }

    @Test("A real member with the largest quota is judged")
    func largestQuota() async throws {
        try await withRealEtcd(extraArguments: ["--quota-backend-bytes=\(Int64.max)"]) { etcd in
            var checkup = RealCheckup(etcd)
            let judgement = await checkup.judge()
            #expect(judgement.checks.first { $0.name == "quota" }?.message == "the quota is switched off")
            let quota = try await EtcdPages(try etcd.client()).quota()
            #expect(quota == -1)
        }
    }
}
