import Testing

@testable import Model

@Suite("The records of notifiers")
struct NotifierRecordTests {
    private func problems(_ spec: String) throws -> [String] {
        let text = #"{"metadata":{"name":"on-call"},"spec":\#(spec)}"#
        do {
            _ = try EtcdNotifier(document: try Value(json: text))
            return []
        } catch let error as InvalidRecord {
            return error.problems.map(\.description)
        }
    }

    private static let mail = #""from":"etcd@example.com","to":["ops@example.com"]"#

    @Test(
        "Each receiver is valid with the fields that it needs",
        arguments: [
            #"{"alertmanager":{"urls":["http://10.0.0.9:9093","https://alerts.example.com/prefix"]}}"#,
            #"{"webhook":{"url":"https://hooks.example.com/etcd?team=a"}}"#,
            #"{"webhook":{"urlSecretRef":{"name":"hook"}}}"#,
            #"{"slack":{"urlSecretRef":{"name":"hook"}},"dashboardURL":"https://etcd.example.com/ui/"}"#,
            #"{"dingTalk":{"urlSecretRef":{"name":"hook"},"signingSecretRef":{"name":"hook"}}}"#,
            #"{"pagerDuty":{"routingKeySecretRef":{"name":"key"}}}"#,
            #"{"email":{"server":"smtp://mail.example.com:587",\#(mail)}}"#,
            #"{"email":{"server":"smtps://mail.example.com",\#(mail)},"silences":[{"until":"2026-12-24T06:00:00Z"}]}"#,
        ])
    func valid(spec: String) throws {
        #expect(try problems(spec) == [])
    }

    @Test(
        "A mistake in a receiver or silence is reported with its field",
        arguments: [
            ("{}", "spec: must have exactly one of"),
            (#"{"webhook":{"url":"http://a"},"alertmanager":{"urls":["http://a"]}}"#, "spec: must have exactly one of"),
            (#"{"alertmanager":{"urls":[]}}"#, "spec.alertmanager.urls: must not be empty"),
            (
                #"{"alertmanager":{"urls":["alerts:9093"]}}"#,
                "spec.alertmanager.urls[0]: \"alerts:9093\" must begin with"
            ),
            (
                #"{"slack":{"urlSecretRef":{"name":"a"}},"teams":{"urlSecretRef":{"name":"a"}}}"#,
                "spec: must have exactly"
            ),
            (#"{"feishu":{}}"#, "spec.feishu.urlSecretRef"),
            (
                #"{"weCom":{"urlSecretRef":{"name":"a"},"signingSecretRef":{"name":"a"}}}"#,
                "spec.weCom.signingSecretRef: WeCom does not check signatures"
            ),
            (
                #"{"pagerDuty":{"routingKeySecretRef":{"name":"a"},"url":"events"}}"#,
                "spec.pagerDuty.url: \"events\" must"
            ),
            (
                #"{"webhook":{"url":"http://a"},"dashboardURL":"https://a/ui/#/"}"#,
                "spec.dashboardURL: must not contain"
            ),
            (#"{"webhook":{}}"#, "spec.webhook: must have either url or urlSecretRef"),
            (#"{"webhook":{"url":"https://a b"}}"#, "spec.webhook.url: \"https://a b\" is not a URL"),
            (#"{"email":{"server":"mail:25",\#(mail)}}"#, "spec.email.server: \"mail:25\" must begin with smtp://"),
            (#"{"email":{"server":"smtp://mail/x",\#(mail)}}"#, "spec.email.server: \"smtp://mail/x\" has a path"),
            (
                #"{"email":{"server":"smtp://mail","from":"etcd@example.com","to":["a@b\r\nRCPT TO:<c@d>"]}}"#,
                "spec.email.to[0]"
            ),
            (
                #"{"webhook":{"url":"http://a"},"silences":[{"reason":"move"}]}"#,
                "spec.silences[0]: must have either until"
            ),
            (#"{"webhook":{"url":"http://a"},"namespaces":["A"]}"#, "spec.namespaces[0]: \"A\" is not a valid"),
        ])
    func mistakes(spec: String, problem: String) throws {
        let found = try problems(spec)
        #expect(found.count == 1 && found[0].hasPrefix(problem), "\(found)")
    }

    @Test("The message about a URL with a password does not repeat the password")
    func passwords() throws {
        for url in ["http://ops:hunter2@a", "ftp://ops:hunter2@a"] {
            let found = try problems(#"{"webhook":{"url":"\#(url)"}}"#)
            #expect(found.count == 1 && !found[0].contains("hunter2"), "\(found)")
        }
    }
}
