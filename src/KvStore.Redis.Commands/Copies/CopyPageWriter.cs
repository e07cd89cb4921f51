using KvStore.Core.Binary;
using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Copies;

/// <summary>Writes some pages of a collection for its copy, without versions. One owner; not thread-safe.</summary>
internal sealed class CopyPageWriter(Members members, FieldBuffer fields, WorkBudget work)
{
    /// <summary>A collection of this size is sent in full.</summary>
    private const int SmallBytes = 4 * 1024;

    /// <summary>The cells at each end of a queue that are sent at first. A removal also reads the adjacent leaf.</summary>
    private const int EndBytes = 1024, FirstBytes = 24 * 1024;

    private readonly HashSet<long> _written = [];
    private readonly int[] _trees = PageAddress.TreesOf(members.Type);
    private readonly CellNode?[] _roots = new CellNode?[CellMap.Trees];
    private long _budget;

    /// <summary>A tree that the same batch has built in bulk is still one leaf, so it is split first.</summary>
    public CellNode RootAt(int tree) => _roots[tree] ??= CellTree.Fit(members.Cells.RootAt(tree));

    /// <summary>Writes the roots, and both ends of each tree that commands use as a queue.</summary>
    public void WriteFirst()
    {
        _budget = FirstBytes;
        foreach (var tree in _trees)
        {
            var root = RootAt(tree);
            var isQueue = (ObjectType)tree is not (ObjectType.Hash or ObjectType.Set or ObjectType.SortedSet);
            var ends = members.Bytes <= SmallBytes ? root.Count : isQueue ? 1 + (EndBytes * members.Count / members.Bytes) : 0;
            if (root.Count > 0) WriteEnds(tree, root, rank: 0, below: ends, from: root.Count - ends);
        }
    }

    public void Write(PageRequest request)
    {
        _budget = long.MaxValue;
        foreach (var page in request.Missed.Select(PageAddress.Of))
        {
            if (Find(page) is { } node) TryWrite(page.Tree, Open(node), page.Rank);
        }
        _budget = request.Budget;
        foreach (var name in request.Names) WritePathTo(name.Span);
        foreach (var page in request.Ahead.Select(PageAddress.Of))
        {
            if (_budget > 0 && Find(page) is { } node) WriteEnds(page.Tree, node, page.Rank, below: 0, from: 0);
        }
    }

    /// <summary>Writes a node, and its descendants that have a cell below one rank or from another.</summary>
    private void WriteEnds(int tree, CellNode node, long rank, long below, long from)
    {
        if (_budget <= 0 || !TryWrite(tree, node = Open(node), rank) || node is not CellNode.Branch branch) return;
        foreach (var child in branch.Children)
        {
            if (rank < below || rank + child.Count > from) WriteEnds(tree, child, rank, below, from);
            rank += child.Count;
        }
    }

    private void WritePathTo(ReadOnlySpan<byte> name)
    {
        var node = Open(RootAt(_trees[0]));
        var rank = 0L;
        while (_budget > 0 && node is CellNode.Branch branch)
        {
            var index = branch.IndexOf(name);
            foreach (var before in branch.Children.AsSpan(0, index)) rank += before.Count;
            TryWrite(_trees[0], node = Open(branch.Children[index]), rank);
        }
    }

    /// <summary>Returns null if this replica has no such page.</summary>
    private CellNode? Find(PageAddress page)
    {
        if (Array.IndexOf(_trees, page.Tree) < 0) return null;
        var node = RootAt(page.Tree);
        var rank = page.Rank;
        if (rank >= node.Count) return null;
        while (node.Height > page.Height)
        {
            var children = ((CellNode.Branch)Open(node)).Children;
            var index = 0;
            while (rank >= children[index].Count) rank -= children[index++].Count;
            node = children[index];
        }
        return rank == 0 && node.Height == page.Height ? node : null;
    }

    private bool TryWrite(int tree, CellNode node, long rank)
    {
        var number = new PageAddress(tree, node.Height, rank).Number;
        if (_written.Contains(number)) return true;
        if ((_budget -= node.Bytes) < 0) return false;
        work.OnMemberRead(node.Bytes);
        _written.Add(number);
        fields.Count(number);
        fields.Bytes(PageCodec.Write(CopyOf(tree, node, rank)));
        return true;
    }

    private static CellNode CopyOf(int tree, CellNode node, long rank)
    {
        if (node is CellNode.Leaf leaf)
            return new CellNode.Leaf(Array.ConvertAll(leaf.Cells, static cell => Cell.Of(cell.ToMember(), CellWrite.None)));
        var branch = (CellNode.Branch)node;
        var links = new CellNode[branch.Children.Length];
        for (var i = 0; i < links.Length; rank += links[i++].Count)
            links[i] = new PageAddress(tree, node.Height - 1, rank).Link(branch.Children[i].Count);
        return new CellNode.Branch(links, branch.Bounds);
    }

    private CellNode Open(CellNode node) => node is CellNode.Stored stored ? members.Cells.Pages!.Read(stored) : node;
}
