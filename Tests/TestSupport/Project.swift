/// The source tree, for tests that read its files or run its scripts.
public enum Project {
    public static let root = "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
}
