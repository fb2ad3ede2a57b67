import Model
import Testing

struct RedactionTests {
    private static func log(_ line: String) -> String {
        String(decoding: Redaction.line(Array(line.utf8)), as: UTF8.self)
    }

    @Test(
        "Values and credentials leave a log line, and the rest stays",
        arguments: [
            (
                #"{"request":"txn:<success:<request_txn:<request_put:<key:\"k\" value:\"a\\\"S3\" > > >","took":"1s"}"#,
                "took"
            ),
            (#"{"request":"authenticate:<name:\"root\" simple_token:\"S3\" > "}"#, #"name:\"root\""#),
            (#"{"request":"auth_user_add:<name:\"app\" hashedPassword:\"S3\" > "}"#, #"name:\"app\""#),
            (#"{"request":"ID:1 Method:\"PUT\" Path:\"/1/a\" Val:\"S3\" "}"#, "/1/a"),
            (#"{"request":"put:<key:\"k\" field_of_tomorrow:\"S3\" >"}"#, #"key:\"k\""#),
            (#"{"request":"authenticate:<name:root simple_token:S3>","response":"size:48"}"#, "size:48"),
            (#"{"msg":"invalid auth token","token":"S3.12"}"#, "invalid auth token"),
            (#"{"variable-name":"ETCD_ROOT_PASSWORD","variable-value":"S3"}"#, "ETCD_ROOT_PASSWORD"),
            (#"{"args":["etcd","--discovery-password","S3","--initial-cluster-token=S3","--name=a"]}"#, "--name=a"),
            (#"{"discovery-proxy":"http://u:S3@proxy:3128/a","discovery-url":"https://d/S3"}"#, "@proxy:3128/a"),
            (#"{"error":"cannot parse {\"value\":\"S3\"}"}"#, "cannot parse"),
            (#"{"msg":"cut off","request":"put:<key:\"k\" value:\"S3"#, "cut off"),
            (#"W | etcdserver: request "put:<key:\"k\" value:\"a b S3\" >" took too long"#, "etcdserver"),
            ("I | auth: deleting token S3S3S3S3S3S3S3S3.9 for user root", "for user root"),
            ("W | auth: invalid auth token: S3.9", "invalid auth token"),
            (#"I | pkg/flags: used environment variable ETCD_DISCOVERY_PASSWORD="a S3""#, "ETCD_DISCOVERY_PASSWORD"),
        ])
    func removed(line: String, kept: String) {
        let result = Self.log(line)
        #expect(!result.contains("S3") && result.contains(kept) && result.contains(Redaction.mark), "\(result)")
    }

    @Test(
        "Other lines stay as they are",
        arguments: [
            #"{"level":"warn","request":"put:<key:\"/a/value:\\\"b\" value_size:12 >","id":18446744073709551615}"#,
            #"{"msg":"auth token is invalid","discovery-url":"","urls":["https://10.0.0.1:2379"]}"#,
            "go.etcd.io/etcd/auth.(*simpleTokenTTLKeeper).run(0xc0001)", "\t/etcd/auth/simple_token.go:80 +0x1",
            "token",
            "token=", "value:",
        ])
    func unchanged(line: String) {
        #expect(Self.log(line) == line)
    }

    @Test("A record loses foreign annotations, and the credentials in its flags")
    func record() {
        let annotations: Value = ["example.com/login": "S3", "lodestone.dev/reach": "none"]
        let record = Redaction.record([
            "metadata": ["name": "orders", "annotations": annotations, "managedFields": [["manager": "S3"]]],
            "spec": ["args": ["auth-token": "jwt,priv-key=S3", "auth-token-ttl": "60"]],
        ])
        #expect(!record.json.contains("S3"), "\(record)")
        #expect(record[path: "spec", "args", "auth-token-ttl"] == "60")
        #expect(record[path: "metadata", "annotations", "lodestone.dev/reach"] == "none")
    }
}
