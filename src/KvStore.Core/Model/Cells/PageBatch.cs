using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>
/// The changes to the pages of one object in one storage batch.
/// <para>Invariant: once the batch is committed with the key's record, the stored pages are exactly those that the record
/// references.</para>
/// </summary>
/// <param name="store">The stored pages.</param>
/// <param name="key">The object's key.</param>
internal sealed class PageBatch(IPageStore store, BucketKey key)
{
    /// <summary>
    /// The maximum number of pages to delete individually. A range delete slows every later read of the engine.
    /// </summary>
    private const int FewPages = 256;

    private readonly List<(Key Name, long Page, byte[]? Bytes)> _pages = [];
    private readonly List<(Key Name, long First, long End)> _deletedRanges = [];
    private readonly Stack<long> _free = [];
    private Key _name;
    private ulong _factor;
    private long _next;

    /// <summary>The runs of pages to delete before any is written, each without its end.</summary>
    public IReadOnlyList<(Key Name, long First, long End)> DeletedRanges => _deletedRanges;

    /// <summary>The pages to write, in order; null bytes delete a page.</summary>
    public IReadOnlyList<(Key Name, long Page, byte[]? Bytes)> Pages => _pages;

    /// <summary>
    /// The name under which a fetch stages pages from now on, beyond those of the record. They must be deleted after a crash.
    /// </summary>
    public Key? BeginsStaging { get; private set; }

    /// <summary>Whether no pages are staged after this batch.</summary>
    public bool EndsStaging { get; internal set; }

    /// <summary>Deletes the pages that a fetch has staged.</summary>
    internal void DeleteStaged(CellMap stored, CellMap staged) => DeleteBeyond(stored, staged.Layout!.NameAt(key.Key));

    /// <summary>Deletes the remains of an object whose record was unreadable, but not the pages of its new cells.</summary>
    internal void DeleteRemains(CellMap cells)
    {
        // With a claim, the pages under the key belong to an object that has been renamed.
        if (cells.IsLarge || !PageClaims.IsClaimed(store, key)) DeleteBeyond(cells, cells.Layout?.Name ?? key.Key);
        EndsStaging = true;
    }

    /// <summary>
    /// Returns the cells in the form that the key's record stores. To avoid flapping, an object stays large until it shrinks to
    /// half the limit.
    /// </summary>
    /// <param name="stored">The cells in the current record.</param>
    /// <param name="cells">The new cells: small, derived from <paramref name="stored"/>, or those of a renamed object.</param>
    /// <param name="smallBytes">The maximum bytes of cells in a record.</param>
    /// <param name="isRenamed">Whether another key takes over the stored pages in the same storage batch.</param>
    internal CellMap ToStoredForm(CellMap stored, CellMap cells, int smallBytes, bool isRenamed = false)
    {
        var storedName = stored.Layout?.NameAt(key.Key);
        var keepsPages = cells.Layout?.NameAt(key.Key) == storedName;
        Invariant.Check(!isRenamed || !keepsPages, "two keys never share pages");
        if (stored.Layout is { } replaced && !keepsPages && !isRenamed) Delete(replaced);
        if (cells.Layout is { } shrunk && cells.Bytes <= smallBytes / 2)
        {
            cells = Inlined(cells);
            if (!cells.IsLarge) Delete(shrunk);
        }

        if (!cells.IsLarge && cells.Bytes <= smallBytes) return cells;
        var layout = cells.Layout ?? NewLayout(cells, taken: isRenamed ? storedName : null);
        var needsClaim = !cells.IsLarge || !keepsPages;
        if (needsClaim && layout.Name is { } name) _pages.Add((name, PageClaims.Page, key.Key.Span.ToArray()));
        return Write(cells, layout, spareBelow: null);
    }

    /// <summary>
    /// Writes the in-memory nodes of <paramref name="cells"/> without touching a page of <paramref name="stored"/>.
    /// </summary>
    internal CellMap StagePages(CellMap stored, CellMap cells, bool isFirst)
    {
        var layout = cells.Layout ?? NewLayout(cells, taken: null);
        if (isFirst) BeginsStaging = layout.NameAt(key.Key);
        return Write(cells, layout, spareBelow: stored.Layout?.Next);
    }

    private PageLayout NewLayout(CellMap cells, Key? taken) => new(store.Holder, [], PageLayout.First)
    {
        Name = PageClaims.FreeNameFor(store, key, seed: unchecked(cells.Sum + (ulong)cells.Bytes), taken),
    };

    private void DeleteBeyond(CellMap kept, Key name)
    {
        _deletedRanges.Add((name, kept.Layout?.Next ?? PageLayout.First, long.MaxValue));
        EndsStaging = true;
    }

    /// <summary>Deletes all pages of an object, and its claim if it has one.</summary>
    private void Delete(PageLayout layout)
    {
        var name = layout.NameAt(key.Key);
        var first = layout.Name is null ? PageLayout.First : PageClaims.Page;
        if (layout.Next > FewPages) _deletedRanges.Add((name, first, long.MaxValue));
        else for (var page = first; page < layout.Next; page++) _pages.Add((name, page, null));
    }

    private CellMap Write(CellMap cells, PageLayout layout, long? spareBelow)
    {
        var roots = new CellNode[CellMap.Trees];
        var kept = new HashSet<long>();
        var unused = new List<long>();
        var replaced = layout.Replaced;
        for (var i = 0; i < roots.Length; i++) CollectKept(roots[i] = CellTree.Fit(cells.RootAt(i)), kept);
        foreach (var root in layout.Roots) CollectUnused(root, kept, cells.Pages!, unused);
        if (spareBelow is null)
        {
            unused.AddRange(replaced);
            replaced = [];
        }
        foreach (var page in unused)
        {
            if (page < spareBelow) replaced = replaced.Push(page);
            else _free.Push(page);
        }
        _name = layout.NameAt(key.Key);
        _factor = layout.Renames.Factor;
        _next = layout.Next;
        roots = Array.ConvertAll(roots, Write);
        DeleteFreePages();
        layout = layout with { Holder = store.Holder, Roots = roots, Next = _next, Replaced = replaced };
        return new CellMap(roots, cells.Bytes, cells.LatestExpiry, layout);
    }

    /// <summary>A list or a stream numbers its pages as it grows, so a trim frees long runs of them.</summary>
    private void DeleteFreePages()
    {
        var free = _free.ToArray();
        _free.Clear();
        Array.Sort(free);
        var start = 0;
        while (start < free.Length)
        {
            var end = start + 1;
            while (end < free.Length && free[end] == free[end - 1] + 1) end++;
            if (store.HasRanges && end - start > FewPages) _deletedRanges.Add((_name, free[start], free[end - 1] + 1));
            else for (var i = start; i < end; i++) _pages.Add((_name, free[i], null));
            start = end;
        }
    }

    private CellNode Write(CellNode node)
    {
        if (node is CellNode.Stored || node.Count == 0) return node;
        if (node is CellNode.Branch branch) node = WriteChildren(branch);
        var page = _free.TryPop(out var free) ? free : _next++;
        _pages.Add((_name, page, PageCodec.Write(node, withSizes: store.HasRanges, _factor)));
        return new CellNode.Stored(page, node.Height, node.Count, node.Sum, node.Size);
    }

    private CellNode.Branch WriteChildren(CellNode.Branch branch)
    {
        CellNode[] children = [.. branch.Children];
        for (var i = 0; i < children.Length; i++)
        {
            if (children[i] is not CellNode.Stored) children[i] = Write(children[i]);
        }
        return branch.WithEqual(children);
    }

    private static void CollectKept(CellNode node, HashSet<long> kept)
    {
        if (node is CellNode.Stored stored) kept.Add(stored.Page);
        foreach (var child in (node as CellNode.Branch)?.Children ?? []) CollectKept(child, kept);
    }

    private static void CollectUnused(CellNode node, HashSet<long> kept, PageReader pages, List<long> unused)
    {
        if (node is not CellNode.Stored stored || kept.Contains(stored.Page)) return;
        unused.Add(stored.Page);
        if (stored.Height == 0) return;
        try
        {
            // The command has been accepted. If its budget ended this search, the remaining pages would never be deleted.
            var branch = (CellNode.Branch)pages.Read(stored, isCharged: false);
            foreach (var child in branch.Children) CollectUnused(child, kept, pages, unused);
        }
        catch (CellsException)
        {
            // The change does not need this page. Replaced pages below it remain until the object is deleted.
        }
    }

    private static CellMap Inlined(CellMap cells)
    {
        try
        {
            return CellMap.Of(type => [.. cells.All(type)]);
        }
        catch (CellsException)
        {
            // The object stays large. The command that needs the page reports the damage.
            return cells;
        }
    }
}
