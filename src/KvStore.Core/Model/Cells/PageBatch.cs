using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>
/// The changes to the pages of one object in one storage batch.
/// <para>Invariant: once the batch is committed with the key's record, the stored pages are exactly those that the record
/// references.</para>
/// </summary>
internal sealed class PageBatch
{
    /// <summary>
    /// The maximum number of pages to delete individually. A range delete slows every later read of the engine.
    /// </summary>
    private const int FewPages = 256;

    private readonly List<(long Page, byte[]? Bytes)> _pages = [];
    private readonly List<(long First, long End)> _deletedRanges = [];
    private readonly Stack<long> _free = [];
    private long _next;

    /// <summary>The page number from which all pages are deleted, before any are written.</summary>
    public long? DeletesFrom { get; private set; }

    /// <inheritdoc cref="IPageStore.HasRanges"/>
    public bool HasRanges { get; set; }

    /// <summary>Long runs of pages to delete, each without its end. Empty unless it <see cref="HasRanges"/>.</summary>
    public IReadOnlyList<(long First, long End)> DeletedRanges => _deletedRanges;

    /// <summary>The pages to write, in order; null bytes delete a page.</summary>
    public IReadOnlyList<(long Page, byte[]? Bytes)> Pages => _pages;

    /// <summary>
    /// Whether the pages beyond the record's are staged by a fetch from now on. They must be deleted after a crash.
    /// </summary>
    public bool BeginsStaging { get; internal init; }

    /// <summary>Whether no pages are staged after this batch.</summary>
    public bool EndsStaging { get; internal set; }

    /// <summary>Returns a batch that deletes staged pages, and the remains of an object whose record was unreadable.</summary>
    internal static PageBatch DeletingBeyond(CellMap stored) => new() { DeletesFrom = stored.NextPage, EndsStaging = true };

    /// <summary>
    /// Returns the cells in the form that the key's record stores. To avoid flapping, an object stays large until it shrinks to
    /// half the limit.
    /// </summary>
    /// <param name="stored">The cells in the current record.</param>
    /// <param name="cells">The new cells: small, or derived from <paramref name="stored"/>.</param>
    /// <param name="smallBytes">The maximum bytes of cells in a record.</param>
    /// <param name="holder">This node.</param>
    internal CellMap ToStoredForm(CellMap stored, CellMap cells, int smallBytes, NodeId holder)
    {
        var layout = cells.Layout ?? stored.Layout;
        if (cells.IsLarge && cells.Bytes <= smallBytes / 2) cells = Inlined(cells);
        if (!cells.IsLarge && layout is not null)
        {
            if (layout.Next > FewPages) DeletesFrom = PageLayout.First;
            else for (var page = PageLayout.First; page < layout.Next; page++) _pages.Add((page, null));
        }
        return cells.IsLarge || cells.Bytes > smallBytes ? Write(cells, holder, spareBelow: PageLayout.First) : cells;
    }

    /// <summary>
    /// Writes the in-memory nodes of <paramref name="cells"/> without touching a page of <paramref name="stored"/>.
    /// </summary>
    internal CellMap StagePages(CellMap stored, CellMap cells, NodeId holder) => Write(cells, holder, stored.NextPage);

    private CellMap Write(CellMap cells, NodeId holder, long spareBelow)
    {
        var layout = cells.Layout ?? new PageLayout(holder, [], PageLayout.First);
        var (roots, kept, unused, replaced) =
            (new CellNode[CellMap.Trees], new HashSet<long>(), new List<long>(), layout.Replaced);
        for (var i = 0; i < roots.Length; i++) CollectKept(roots[i] = CellTree.Fit(cells.RootAt(i)), kept);
        foreach (var root in layout.Roots) CollectUnused(root, kept, cells.Pages!, unused);
        if (spareBelow == PageLayout.First)
        {
            unused.AddRange(replaced);
            replaced = [];
        }
        foreach (var page in unused)
        {
            if (page < spareBelow) replaced = replaced.Push(page);
            else _free.Push(page);
        }
        _next = layout.Next;
        roots = Array.ConvertAll(roots, Write);
        DeleteFreePages();
        return new CellMap(roots, cells.Bytes, cells.LatestExpiry, new PageLayout(holder, roots, _next) { Replaced = replaced });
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
            if (HasRanges && end - start > FewPages) _deletedRanges.Add((free[start], free[end - 1] + 1));
            else for (var i = start; i < end; i++) _pages.Add((free[i], null));
            start = end;
        }
    }

    private CellNode Write(CellNode node)
    {
        if (node is CellNode.Stored || node.Count == 0) return node;
        if (node is CellNode.Branch branch) node = WriteChildren(branch);
        var page = _free.TryPop(out var free) ? free : _next++;
        _pages.Add((page, PageCodec.Write(node, withSizes: HasRanges)));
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
