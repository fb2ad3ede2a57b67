struct YAMLEvent {
    enum Kind {
        case streamStart
        case streamEnd
        case documentStart
        case documentEnd
        case alias(of: String)
        case scalar(text: String, isPlain: Bool)
        case sequenceStart
        case sequenceEnd
        case mappingStart
        case mappingEnd
    }

    let kind: Kind
    /// The name by which aliases refer to this value.
    var anchor: String?
    /// The tag, with its prefix resolved.
    var tag: String?
    /// The line, from 1.
    let line: Int
    /// The number of characters before the event.
    let start: Int
    /// The number of characters from the start of the stream.
    let offset: Int
}
