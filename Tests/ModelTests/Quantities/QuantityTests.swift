import Model
import Testing

struct QuantityTests {
    @Test(
        "Sizes have the format of Kubernetes",
        arguments: [
            ("8Gi", 8_589_934_592, "8Gi"), ("512Mi", 536_870_912, "512Mi"), ("100M", 100_000_000, "100000000"),
            ("4096", 4096, "4Ki"), ("1.5Gi", 1_610_612_736, "1536Mi"), ("0", 0, "0"), ("1025", 1025, "1025"),
        ] as [(String, Int64, String)])
    func byteCount(text: String, bytes: Int64, written: String) throws {
        let size = try #require(ByteCount(text))
        #expect(size.bytes == bytes)
        #expect(size.description == written)
    }

    @Test(
        "An invalid size is rejected",
        arguments: ["", "Gi", "-1", "8 Gi", "8GB", "1.5", "9999999999Ti", "0x10", "1e3", "８Gi"])
    func noByteCount(text: String) {
        #expect(ByteCount(text) == nil)
    }

    @Test(
        "Durations have the format of Go",
        arguments: [
            ("30s", "30s"), ("90s", "1m30s"), ("1h30m", "1h30m"), ("1.5s", "1s500ms"), ("250ms", "250ms"),
            ("2d", "48h"),
            ("0", "0s"),
        ])
    func duration(text: String, written: String) throws {
        let duration = try #require(Duration(goText: text))
        #expect(duration.goText == written)
        #expect(Duration(goText: duration.goText) == duration)
    }

    @Test("An invalid duration is rejected", arguments: ["", "30", "s", "1x", "-5s", "1h 2m", "1e400s", "1..5s"])
    func noDuration(text: String) {
        #expect(Duration(goText: text) == nil)
    }

    @Test(
        "Ages have the format of kubectl",
        arguments: [
            (0, "0s"), (59, "59s"), (60, "1m"), (312, "5m12s"), (700, "11m"), (3700, "1h1m"), (30000, "8h"),
            (90000, "1d1h"), (900_000, "10d"), (-5, "0s"),
        ] as [(Int64, String)])
    func age(seconds: Int64, text: String) {
        #expect(Duration.seconds(seconds).ageText == text)
    }

    @Test(
        "Times are read in all forms of RFC 3339",
        arguments: [
            ("1970-01-01T00:00:00Z", 0), ("2026-11-21T05:00:00Z", 1_795_237_200),
            ("2026-11-21T06:30:00+01:30", 1_795_237_200), ("2024-02-29T23:59:59Z", 1_709_251_199),
            ("1969-12-31T23:59:59Z", -1), ("2026-11-21t05:00:00z", 1_795_237_200),
        ] as [(String, Int64)])
    func moment(text: String, seconds: Int64) throws {
        let moment = try #require(Timestamp(text))
        #expect(moment.secondsSinceEpoch == seconds)
        #expect(Timestamp(moment.description) == moment)
    }

    @Test("Fractions of a second are kept")
    func fraction() throws {
        let moment = try #require(Timestamp("2026-11-21T05:00:00.123456Z"))
        #expect(moment.text(fractionDigits: 6) == "2026-11-21T05:00:00.123456Z")
        #expect(moment.encoded == "2026-11-21T05:00:00.123Z")
        #expect(moment.wholeSeconds.encoded == "2026-11-21T05:00:00Z")
    }

    @Test(
        "An invalid time is rejected",
        arguments: [
            "0720-08-10T18:56:37.0Z", "9999-12-31T23:59:59Z",
            "", "2026-11-21", "2026-13-01T00:00:00Z", "2026-02-29T00:00:00Z", "2026-11-21T24:00:00Z",
            "2026-11-21T05:00:00", "2026-11-21T05:00:00.Z", "2026-11-21 05:00:00Z", "2026-11-21T05:00:00Zx",
            "2026-11-21T05:00:00+1:00",
        ])
    func noMoment(text: String) {
        #expect(Timestamp(text) == nil)
    }

    @Test("Versions are ordered by number")
    func versions() throws {
        let texts = ["3.5.1", "3.4.23+dfsg-1", "3.4.9", "3.10.0-rc.1"]
        let sorted = try texts.map { try #require(EtcdVersion($0)) }.sorted()
        #expect(sorted.map(\.description) == ["3.4.9", "3.4.23", "3.5.1", "3.10.0"])
        for wrong in ["3.4", "v3.4.23", "3.4.x", "", "3..4", "3.4.23.1"] {
            #expect(EtcdVersion(wrong) == nil)
        }
    }

    @Test(
        "Base64 is that of RFC 4648, also with line breaks",
        arguments: [("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foobar", "Zm9vYmFy"), ("~~~???", "fn5+Pz8/")])
    func knownBase64(text: String, encoded: String) {
        #expect(Base64.encode(Array(text.utf8)) == encoded)
        #expect(Base64.decode("\(encoded.dropLast())\r\n\(encoded.suffix(1))\n") == Array(text.utf8))
    }

    @Test(
        "Invalid base64 is rejected",
        arguments: ["a", "ab", "abc", "ab=", "a===", "a b=", "ab=c", "!!!!", "====", "abcd==", "Zg==Zg=="])
    func noBase64(text: String) {
        #expect(Base64.decode(text) == nil)
    }

    @Test(
        "Times outside the range of a timestamp become the earliest or latest possible one",
        arguments: [Int64.max, 1 << 40, 253_402_300_799, -1 << 40, Int64.min])
    func farTimes(seconds: Int64) {
        let moment = Timestamp(secondsSinceEpoch: seconds)
        #expect((moment > .now) == (seconds > 0))
        #expect(moment.wholeSeconds == moment && !moment.description.isEmpty)
        #expect(Timestamp(secondsSinceEpoch: moment.secondsSinceEpoch) == moment)
    }

    @Test("Times at the ends of the range keep their order, such as the end of the longest lease")
    func farTimes() {
        let (now, lease) = (Timestamp(secondsSinceEpoch: 1_800_000_000), Duration.seconds(MemberNumbers.longestLease))
        let (first, last) = (Timestamp(secondsSinceEpoch: .min), Timestamp(secondsSinceEpoch: .max))
        #expect(now + lease == last)
        #expect(first - lease == first)
        #expect(first - now == Duration.seconds(-11_023_372_035))
        let seconds = ([.min, -1_000_000_001, -1_000_000_000, -1] as [Int64]).map {
            Timestamp(nanosecondsSinceEpoch: $0).secondsSinceEpoch
        }
        #expect(seconds == [-9_223_372_037, -2, -1, -1])
    }
}
