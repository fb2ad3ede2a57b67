import Model
import Testing
import Transport

@testable import Etcd

struct RetryAfterTests {
    @Test(
        "Retry-After is a number of seconds or a date, and at most an hour",
        arguments: [
            ("60", 60), ("1.2", 2), ("0", nil), ("-5", nil), ("", nil), ("soon", nil), ("nan", nil), ("1.2.3", nil),
            ("99999999999999999999999", 3600), ("Sat, 21 Nov 2026 17:10:43 GMT", 60),
            ("Saturday, 21-Nov-26 17:10:43 GMT", 60), ("Sat Nov 21 17:10:43 2026", 60),
            ("Sat, 21 Nov 2026 17:09:00 GMT", nil), ("Sun, 21 Nov 2027 17:09:43 GMT", 3600),
        ] as [(String, Int?)])
    func pause(text: String, seconds: Int?) throws {
        let (date, expected) = ("Sat, 21 Nov 2026 17:09:43 GMT", seconds.map { Duration.seconds($0) })
        let now = try #require(EtcdV2Clock.moment(httpDate: date))
        #expect(HTTPClientHead.pause(retryAfter: text, date: nil, now: now) == expected)
        #expect(HTTPClientHead.pause(retryAfter: text, date: date, now: now + .seconds(900)) == expected)
    }
}
