/// Where the pages of a database are in its outline; 8 bytes for each page.
struct OutlineIndex {
    /// The start of each page, and the end of the last one.
    private var offsets: [Int] = [0]
    private var abridged: Bitmap = Bitmap()

    var pageCount: Int { offsets.count - 1 }
    /// The size of the outline.
    var byteCount: Int { offsets[pageCount] }

    /// Adds the next page; one that is left out has no bytes.
    mutating func add(_ size: Int, isAbridged: Bool = false) {
        if isAbridged { abridged.insert(pageCount) }
        offsets.append(byteCount + size)
    }

    func place(of page: Int) -> Range<Int> { offsets[page]..<offsets[page + 1] }

    func isAbridged(_ page: Int) -> Bool { abridged.contains(page) }
}
