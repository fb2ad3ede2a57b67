import Model

/// The traffic of the present slice of time and of the one before.
struct TrafficTally: BitwiseCopyable {
    /// The traffic of one slice, or of one event.
    struct Counts: BitwiseCopyable {
        var requests: Int64 = 0
        var answers: Int64 = 0
        var errors: Int64 = 0
        var requestBytes: Int64 = 0
        var responseBytes: Int64 = 0
        var scannedKeys: Int64 = 0
        var microseconds: Int64 = 0

        var bytes: Int64 { requestBytes &+ responseBytes }

        @inline(__always)
        mutating func add(_ more: Counts) {
            requests &+= more.requests
            answers &+= more.answers
            errors &+= more.errors
            requestBytes &+= more.requestBytes
            responseBytes &+= more.responseBytes
            scannedKeys &+= more.scannedKeys
            microseconds &+= more.microseconds
        }
    }

    var present: Counts = Counts()
    private var former: Counts = Counts()

    var requests: Int64 { present.requests &+ former.requests }

    var isEmpty: Bool { requests == 0 && present.answers &+ former.answers == 0 && present.bytes &+ former.bytes == 0 }

    /// The load of both slices together.
    var load: Double { sum(over: 1).load }

    /// Begins a new slice.
    mutating func turn() { (former, present) = (present, Counts()) }

    /// The rates for a report, with few digits.
    func rates(over seconds: Double) -> TrafficRates {
        var rates = sum(over: seconds)
        for field in [\TrafficRates.requests, \.answers, \.errors, \.requestBytes, \.responseBytes, \.scannedKeys] {
            rates[keyPath: field] = rates[keyPath: field].thousandths
        }
        rates.waitSeconds = (rates.waitSeconds * 1e6).rounded() / 1e6
        return rates
    }

    private func sum(over seconds: Double) -> TrafficRates {
        var (all, rates) = (present, TrafficRates())
        all.add(former)
        rates.requests = Double(all.requests) / seconds
        rates.answers = Double(all.answers) / seconds
        rates.errors = Double(all.errors) / seconds
        rates.requestBytes = Double(all.requestBytes) / seconds
        rates.responseBytes = Double(all.responseBytes) / seconds
        rates.scannedKeys = Double(all.scannedKeys) / seconds
        rates.waitSeconds = Double(all.microseconds) / 1e6 / seconds
        return rates
    }
}

/// Finds the row that has more than half of all votes, if one has (Boyer and Moore's majority vote).
struct MajorityVote: BitwiseCopyable {
    private(set) var winner: NamePlace = NamePlace()
    private var lead: Int64 = 0

    @inline(__always)
    mutating func add(_ votes: Int64, for place: NamePlace) {
        if place == winner {
            lead &+= votes
        } else if votes > lead {
            (winner, lead) = (place, votes &- lead)
        } else {
            lead &-= votes
        }
    }

    /// Lets old votes count less than new ones.
    mutating func age() { lead /= 4 }
}

extension Double {
    /// The number with at most three decimals.
    var thousandths: Double { (self * 1000).rounded() / 1000 }
}
