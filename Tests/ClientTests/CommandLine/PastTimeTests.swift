import Model
import Testing

@testable import Client

/// Options take each form in which Lodestone prints a time.
struct PastTimeTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    @Test(
        "Times and ages are read at 2027-01-15T08:00:00Z",
        arguments: [
            ("2027-01-14T14:49:29Z", "2027-01-14T14:49:29Z"), ("2027-01-14 14:49:29", "2027-01-14T14:49:29Z"),
            ("2027-01-14 14:49:29 UTC", "2027-01-14T14:49:29Z"), ("2027-01-14 14:49 UTC", "2027-01-14T14:49:00Z"),
            ("2027-01-14 14:49:29.123456", "2027-01-14T14:49:29Z"),
            ("2027-01-14T14:49:29.123+0100", "2027-01-14T13:49:29Z"), ("07:59:00Z", "2027-01-15T07:59:00Z"),
            ("14:49:29 UTC", "2027-01-14T14:49:29Z"), ("10m", "2027-01-15T07:50:00Z"),
            ("2d5h ago", "2027-01-13T03:00:00Z"), ("9d", "2027-01-06T08:00:00Z"),
            // Without a zone, these could be meant as local time.
            ("2027-01-14T14:49:29", nil), ("14:49:29", nil), ("2027-01-14", nil),
            ("2027-02-30 10:00:00", nil), ("-5m", nil), ("1d-5h", nil), ("yesterday", nil), ("", nil),
        ] as [(String, String?)])
    func forms(text: String, expected: String?) {
        #expect(PastTime(text, at: Self.now)?.time.description == expected)
    }

    @Test("The age of a time includes its second, and a restore takes the dashboard's form too")
    func others() {
        #expect(PastTime("2027-01-15 07:59:00", at: Self.now)?.age == .seconds(61))
        #expect(PastTime("90s", at: Self.now)?.age == .seconds(90))
        #expect(Timestamp(argument: "2027-01-15 08:00:00 UTC") == Self.now)
    }
}
