using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// Finds the cells in which a large object differs from its stored form, whether a command, a merge or a fetch has changed it. It
/// reads only the pages that the two trees do not share, so its cost follows the change. Pure, except that it reads pages.
/// </summary>
internal static class CellDifference
{
    /// <summary>Returns the names in ascending order, or null if the objects are unrelated or differ in too many pages.</summary>
    /// <param name="stored">The cells in the key's record. Its pages must still be intact.</param>
    /// <param name="changed">The cells that are about to replace them.</param>
    /// <param name="type">The type of the cells to compare.</param>
    /// <param name="maxPages">The most pages to compare at one depth.</param>
    /// <exception cref="CellsException">A page is unreadable.</exception>
    public static List<ReadOnlyMemory<byte>>? NamesOf(CellMap stored, CellMap changed, ObjectType type, int maxPages)
    {
        var sharesPages = stored.Layout is { } old && changed.Layout is { } now
            && old.Name == now.Name && old.Renames == now.Renames;
        if (!sharesPages || changed.Pages is not { } pages) return null;

        List<CellNode> before = [stored.TreeOf(type).Root];
        List<CellNode> after = [changed.TreeOf(type).Root];
        for (var height = Math.Max(before[0].Height, after[0].Height); height >= 0; height--)
        {
            RemoveShared(before, after);
            if (before.Count + after.Count > maxPages) return null;
            before = Opened(before, height, pages);
            after = Opened(after, height, pages);
        }

        var differing = Cell.Pair(CellsOf(before), CellsOf(after)).Where(static pair => !AreEqual(pair.Ours, pair.Theirs));
        return [.. differing.Select(static pair => (pair.Ours ?? pair.Theirs)!.Name)];
    }

    private static void RemoveShared(List<CellNode> before, List<CellNode> after)
    {
        var shared = PagesOf(before).Intersect(PagesOf(after)).ToHashSet();
        before.RemoveAll(IsIrrelevant);
        after.RemoveAll(IsIrrelevant);

        bool IsIrrelevant(CellNode node) => node.Count == 0 || (node is CellNode.Stored stored && shared.Contains(stored.Page));
    }

    private static IEnumerable<long> PagesOf(List<CellNode> nodes) =>
        nodes.OfType<CellNode.Stored>().Select(static stored => stored.Page);

    /// <summary>Replaces the branches of a height with their children. At height 0, it reads the leaves.</summary>
    private static List<CellNode> Opened(List<CellNode> nodes, int height, PageReader pages)
    {
        var opened = new List<CellNode>();
        foreach (var node in nodes)
        {
            var isOpened = node.Height == height;
            var content = isOpened && node is CellNode.Stored stored ? pages.Read(stored, isCharged: false) : node;
            if (isOpened && content is CellNode.Branch branch) opened.AddRange(branch.Children);
            else opened.Add(content);
        }
        return opened;
    }

    private static IEnumerable<Cell> CellsOf(List<CellNode> leaves) =>
        leaves.SelectMany(static leaf => ((CellNode.Leaf)leaf).Cells);

    /// <summary>The cells of a strong key have no hashes.</summary>
    private static bool AreEqual(Cell? a, Cell? b) =>
        a is not null && b is not null && a.Hash == b.Hash && a.ExpiresAt == b.ExpiresAt
        && a.Value.Span.SequenceEqual(b.Value.Span);
}
