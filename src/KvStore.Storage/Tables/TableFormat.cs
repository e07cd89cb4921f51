namespace KvStore.Storage.Tables;

/// <summary>
/// The constants of the SSTable format (docs/internals/formats/engine.md#sstable). Never change one without a new
/// <see cref="Version"/>.
/// </summary>
internal static class TableFormat
{
    /// <summary>The last eight bytes of every table: the ASCII letters KVSTABLE.</summary>
    public const ulong Magic = 0x454C42415453564B;

    /// <summary>In version 2, the filter may omit keys.</summary>
    public const uint Version = 2;

    /// <summary>The version of a table whose filter omits no key, so that earlier releases can read it.</summary>
    public const uint FirstVersion = 1;

    public const int FooterSize = 80;

    /// <summary>The size of a block's trailer: its compression (1 byte) and its checksum (4 bytes).</summary>
    public const int BlockTrailerSize = 5;

    /// <summary>The maximum size of a block's contents. A larger length on disk is corruption.</summary>
    public const int MaxBlockSize = 512 << 20;

    /// <summary>
    /// The readable bytes after a block's contents in memory. They allow a vector load at its last byte, and hold its trailer.
    /// </summary>
    public const int BlockPadding = 32;

    /// <summary>The index size, in partitions, above which a table gets a second index level.</summary>
    public const int OneLevelIndexPartitions = 16;
}
