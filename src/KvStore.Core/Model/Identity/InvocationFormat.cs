namespace KvStore.Core.Identity;

/// <summary>What an encoded request to a leader contains.</summary>
internal enum InvocationKind
{
    Unknown,
    Command,
    Restore,
    Rows,
    TransactionStep,

    /// <summary>A client's transaction on any keys, which the receiving node divides. A command follows the format.</summary>
    Spanning,
    Evict,

    /// <summary>A client's operation on a table, which the receiving node runs.</summary>
    Table,

    /// <summary>A client's operation on a change feed, which the receiving node runs.</summary>
    Feed,
}

/// <summary>The first byte of each encoding of a request to a leader. A number is never reused.</summary>
internal static class InvocationFormat
{
    public const byte Command = 1, Restore = 0x52, RestoreWithObjects = 0x53, Rows = 0x54, TransactionStep = 0x55;

    public const byte Spanning = 0x56, Evict = 0x57, Table = 0x58, Feed = 0x59;

    /// <summary>The kind of the row request that decides transactions.</summary>
    private const byte Decide = 17;

    /// <summary>Whether the requests that fill a queue may be waiting for this one, so that it must not be refused.</summary>
    public static bool AdvancesTransaction(ReadOnlyMemory<byte> invocation) =>
        invocation.Span is [TransactionStep, ..] or [Rows, Decide, ..];

    /// <summary>Identifies the encoding without checking the rest of the request.</summary>
    public static InvocationKind KindOf(ReadOnlyMemory<byte> invocation) => invocation.Span switch
    {
        [Command, ..] => InvocationKind.Command,
        [Restore or RestoreWithObjects, ..] => InvocationKind.Restore,
        [Rows, ..] => InvocationKind.Rows,
        [TransactionStep, ..] => InvocationKind.TransactionStep,
        [Spanning, ..] => InvocationKind.Spanning,
        [Evict, ..] => InvocationKind.Evict,
        [Table, ..] => InvocationKind.Table,
        [Feed, ..] => InvocationKind.Feed,
        _ => InvocationKind.Unknown,
    };
}
