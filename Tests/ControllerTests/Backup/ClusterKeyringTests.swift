import Model
import Testing

@testable import Controller

struct ClusterKeyringTests {
    @Test(
        "Only a backup that was stored without a key shows that encryption was off",
        arguments: [("", "ab", true), ("k1", "ab", false), ("", "", false)])
    func unencrypted(keyID: String, sha256: String, counts: Bool) {
        let time = Timestamp(secondsSinceEpoch: 100)
        var backup = EtcdBackup()
        backup.status.keyID = keyID
        backup.status.sha256 = sha256
        backup.status.completionTime = time
        #expect(ClusterKeyring.unencryptedUntil(by: [backup]) == (counts ? time : nil))
    }
}
