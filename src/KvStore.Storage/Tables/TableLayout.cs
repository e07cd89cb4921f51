namespace KvStore.Storage.Tables;

/// <summary>Lists all blocks of a table's file, of any kind. It reads only the footer and the index.</summary>
internal static class TableLayout
{
    /// <summary>Returns the blocks in the order of the file, which they fill up to its footer.</summary>
    /// <exception cref="StorageException">The footer or the index is unreadable.</exception>
    internal static List<BlockLocation> BlocksOf(TableFile file)
    {
        TableFooter footer = TableMetadata.ReadFooter(file);
        List<BlockLocation> blocks = [footer.Filter, footer.Index, footer.RangeTombstones, footer.Properties];
        blocks.RemoveAll(block => block.IsNone);
        AddIndexed(file, footer, blocks);
        blocks.Sort((a, b) => a.Offset.CompareTo(b.Offset));
        long end = 0;
        foreach (BlockLocation block in blocks)
        {
            if (block.Offset != end)
                throw file.Damaged(end, $"the next block should begin here, but begins at {block.Offset}");
            end = block.End;
        }

        if (end != file.Length - TableFormat.FooterSize)
            throw file.Damaged(end, "the footer should begin here");
        return blocks;
    }

    private static void AddIndexed(TableFile file, TableFooter footer, List<BlockLocation> blocks)
    {
        RootIndex root = TableMetadata.ReadIndex(file, footer.Index);
        var index = new IndexCursor(file, root, footer.IndexLevels, fillCache: false);
        try
        {
            for (index.SeekToFirst(); index.Valid; index.Next())
                blocks.Add(index.Block);
            if (footer.IndexLevels == 2)
                blocks.AddRange(Enumerable.Range(0, root.Count).Select(partition => root[partition]));
        }
        finally
        {
            index.Dispose();
            root.Dispose();
        }
    }
}
