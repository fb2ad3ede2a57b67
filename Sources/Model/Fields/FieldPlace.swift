/// Where a field is in its structure.
///
/// The runtime interprets a key path at each use, and copies the whole structure for it. A stored property without
/// observers has a fixed offset, which needs neither.
struct FieldPlace<Root, Content>: Sendable {
    private let keyPath: any WritableKeyPath<Root, Content> & Sendable
    private let offset: Int?

    init(_ keyPath: any WritableKeyPath<Root, Content> & Sendable) {
        self.keyPath = keyPath
        offset = MemoryLayout<Root>.offset(of: keyPath)
    }

    func read(in root: Root, _ encode: (Content) -> Value?) -> Value? {
        guard let offset else { return encode(root[keyPath: keyPath]) }
        return withUnsafePointer(to: root) {
            encode((UnsafeRawPointer($0) + offset).assumingMemoryBound(to: Content.self).pointee)
        }
    }

    func write(_ content: Content, in root: inout Root) {
        guard let offset else { return root[keyPath: keyPath] = content }
        withUnsafeMutablePointer(to: &root) {
            (UnsafeMutableRawPointer($0) + offset).assumingMemoryBound(to: Content.self).pointee = content
        }
    }
}
