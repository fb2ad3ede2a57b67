import Model
import Testing

@testable import Plans

/// Which versions members get on the way to another one, and what forbids it.
struct UpgradePathTests {
    private static func versions(_ text: String) -> [EtcdVersion] {
        text.split(separator: " ").compactMap { EtcdVersion(String($0)) }
    }

    @Test(
        "Members take one minor version at a time, over releases that can be left again",
        arguments: [
            // The members, the wanted version, the installed ones, and the steps.
            ("3.4.23 3.4.23 3.4.23", "3.5.30", "3.4.23 3.5.30", "3.5.30"),
            ("3.4.23", "3.6.14", "3.5.16 3.5.30 3.5.33 3.6.14", "3.5.33 3.6.14"),
            ("3.5.16", "3.6.14", "3.5.16 3.5.30 3.6.14", "3.5.30 3.6.14"),
            ("3.5.30", "3.6.14", "3.6.14", "3.6.14"),
            ("3.4.23", "3.7.1", "3.5.33 3.6.12 3.6.14 3.7.1", "3.5.33 3.6.14 3.7.1"),
            // A patch version can be changed in both directions.
            ("3.5.30", "3.5.16", "3.5.16 3.5.30", "3.5.16"),
            // While a member still has the former minor version, the others can return to it.
            ("3.5.30 3.4.23 3.4.23", "3.4.23", "3.4.23 3.5.30", "3.4.23"),
            ("3.5.30 3.5.30 3.4.23", "3.5.30", "3.4.23 3.5.30", "3.5.30"),
        ])
    func steps(members: String, target: String, installed: String, steps: String) throws {
        let target = try #require(EtcdVersion(target))
        let path = try UpgradePath(from: Self.versions(members), to: target, installed: Self.versions(installed))
        #expect(path.steps == Self.versions(steps))
    }

    @Test(
        "A way that does not exist is refused with what is missing",
        arguments: [
            ("3.5.30 3.5.30", "3.4.23", "3.4.23 3.5.30", "DowngradeRefused", "cannot read the data"),
            ("3.4.23", "3.5.33", "3.4.23 3.5.30", "VersionMissing", "installed versions: 3.4.23, 3.5.30"),
            ("3.4.23", "3.6.14", "3.4.23 3.6.14", "VersionMissing", "install etcd 3.5.37"),
            ("3.5.16", "3.6.14", "3.5.16 3.6.14", "VersionMissing", "leads over etcd 3.5.26"),
            ("3.4.23", "4.0.0", "3.4.23 4.0.0", "VersionUnknown", "4.0.0"),
        ])
    func refusals(members: String, target: String, installed: String, reason: String, words: String) throws {
        let target = try #require(EtcdVersion(target))
        do throws(ChangeRefusal) {
            let path = try UpgradePath(from: Self.versions(members), to: target, installed: Self.versions(installed))
            Issue.record("the way \(path.steps) was found")
        } catch {
            #expect(error.reason == reason && error.description.contains(words), "\(error)")
        }
    }

    @Test(
        "A version that can damage data by the change itself is refused; other defects are warnings",
        arguments: [
            ("3.4.23", "3.5.1", false, true, ""), ("3.4.23", "3.5.30", false, false, ""),
            ("3.4.23", "3.5.16", false, false, "3.5.37 fixes"),
            // Members of 3.5.3 do not start with authentication.
            ("3.4.23", "3.5.3", true, true, ""), ("3.4.23", "3.5.3", false, false, "3.5.37 fixes"),
            ("3.4.23", "3.5.30", true, false, "Change no users"), ("3.5.30", "3.5.1", false, true, ""),
            ("3.5.30", "3.6.14", false, false, "API v2"), ("3.4.22", "3.4.45", false, false, "no more fixes"),
        ])
    func review(from: String, to: String, hasAuth: Bool, isRefused: Bool, warning: String) throws {
        var spec = EtcdClusterSpec()
        spec.size = 3
        if hasAuth { spec.auth = ClusterAuth() }
        let review = UpgradeReview(
            of: UpgradePath(steps: Self.versions(to)), from: try #require(EtcdVersion(from)), for: spec)
        #expect((review.refusal?.reason == "VersionUnsafe") == isRefused, "\(review)")
        #expect(warning.isEmpty || review.warnings.contains { $0.contains(warning) }, "\(review.warnings)")
        #expect(!isRefused || review.refusal?.description.contains("use 3.5.37") ?? false)
    }

    @Test("A flag that a version does not know is named, with its new name")
    func flags() {
        func text(_ words: String) -> String { FlagObjection(words, of: "3.7.1").description }
        let renamed = text("flag provided but not defined: -experimental-corrupt-check-time")
        #expect(renamed.contains("use its new name corrupt-check-time"))
        #expect(
            text("flag provided but not defined: -experimental-initial-corrupt-check")
                .contains("feature-gates: InitialCorruptCheck=true"))
        #expect(text("flag provided but not defined: -enable-v2").contains("remove it from spec.args"))
        let wrong = FlagObjection(#"invalid value "abc" for flag -snapshot-count: parse error"#, of: "3.5.30")
        #expect(wrong.flag == "snapshot-count" && wrong.description.contains("correct its value"))
    }
}
