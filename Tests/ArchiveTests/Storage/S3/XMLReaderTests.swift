import Testing

@testable import Archive

struct XMLReaderTests {
    @Test("A listing with namespaces, references, comments and CDATA sections can be read")
    func listing() throws {
        let text = """
             \n<?xml version="1.0" encoding="UTF-8"?>
            <!-- from a server -->
            <s3:ListBucketResult xmlns:s3='http://s3.amazonaws.com/doc/2006-03-01/' a = "b>c">
              <Contents><Key> a&amp;b&#x3c;&#233;<![CDATA[<&>]]> </Key><Size>1</Size><Empty/></Contents>
              <Contents><Key>ü</Key><Owner><ID/></Owner></Contents>
            </s3:ListBucketResult>

            """
        let root = try XMLReader.read(Array(text.utf8))
        #expect(root.name == "ListBucketResult")
        #expect(root.all("Contents").map { $0["Key"] } == ["a&b<é<&>", "ü"])
        #expect(root.child("Contents")?["Size"] == "1")
        #expect(root.child("Contents")?["Empty"] == "")
        #expect(root["Nothing"] == nil)
    }

    @Test(
        "Documents that are not well-formed or that could grow without limit are rejected",
        arguments: [
            "", "<a>", "<html><br></html>", "<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>",
            String(repeating: "<a>", count: 100) + String(repeating: "</a>", count: 100),
        ])
    func refused(text: String) {
        #expect(throws: XMLReader.Malformed.self) { try XMLReader.read(Array(text.utf8)) }
    }
}
