import CExpat

/// Reads the XML answers of object storages; the only type that uses expat.
///
/// Attributes are ignored. Document types are rejected, because they could make a small document expand without limit.
final class XMLReader {
    /// The reason why a document cannot be read.
    struct Malformed: Error, Equatable, CustomStringConvertible {
        let description: String
    }

    private static let maximumDepth: Int = 32
    private let parser: XML_Parser
    /// The open elements, the innermost last; the first one stands for the document.
    private var elements: [XMLNode] = [XMLNode(name: "")]
    /// Why a handler has stopped the parser.
    private var refusal: String?

    private init(_ parser: XML_Parser) {
        self.parser = parser
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetStartElementHandler(parser) { reader, name, _ in
            if let name { XMLReader.at(reader)?.open(String(cString: name)) }
        }
        XML_SetEndElementHandler(parser) { reader, _ in XMLReader.at(reader)?.close() }
        XML_SetCharacterDataHandler(parser) { reader, text, count in
            XMLReader.at(reader)?.append(UnsafeRawBufferPointer(start: text, count: Int(count)))
        }
        XML_SetStartDoctypeDeclHandler(parser) { reader, _, _, _, _ in
            XMLReader.at(reader)?.refuse("a document type is not allowed")
        }
    }

    deinit { XML_ParserFree(parser) }

    /// The root element of a document.
    static func read(_ bytes: [UInt8]) throws(Malformed) -> XMLNode {
        guard let parser = XML_ParserCreate("UTF-8") else { preconditionFailure("memory is exhausted") }
        // While a server joins the parts of an upload, it may send spaces, which XML forbids before the declaration.
        return try XMLReader(parser).parse(bytes.drop(while: isSpace))
    }

    private func parse(_ bytes: ArraySlice<UInt8>) throws(Malformed) -> XMLNode {
        let status: XML_Status = bytes.withUnsafeBytes {
            XML_Parse(parser, $0.assumingMemoryBound(to: CChar.self).baseAddress, Int32(clamping: $0.count), 1)
        }
        if status == XML_STATUS_OK, let root = elements.first?.children.first { return root }
        let problem: String = refusal ?? String(cString: XML_ErrorString(XML_GetErrorCode(parser)))
        throw Malformed(description: "the answer is not valid XML: \(problem)")
    }

    private func open(_ name: String) {
        if elements.count > Self.maximumDepth { refuse("it is nested too deeply") }
        elements.append(XMLNode(name: name.split(separator: ":").last.map(String.init) ?? name))
    }

    private func append(_ text: UnsafeRawBufferPointer) {
        elements[elements.count - 1].text += String(decoding: text, as: UTF8.self)
    }

    private func close() {
        var element: XMLNode = elements.removeLast()
        var text: Substring.UTF8View = element.text.utf8.drop(while: Self.isSpace)
        while let last = text.last, Self.isSpace(last) { text.removeLast() }
        element.text = String(decoding: text, as: UTF8.self)
        elements[elements.count - 1].children.append(element)
    }

    private func refuse(_ reason: String) {
        refusal = reason
        XML_StopParser(parser, 0)
    }

    private static func at(_ pointer: UnsafeMutableRawPointer?) -> XMLReader? {
        pointer.map { Unmanaged<XMLReader>.fromOpaque($0).takeUnretainedValue() }
    }

    private static func isSpace(_ byte: UInt8) -> Bool { " \t\r\n".utf8.contains(byte) }
}
