namespace KvStore.Core.Identity;

/// <summary>What an encoded request to a leader contains.</summary>
internal enum InvocationKind
{
    Unknown,
    Command,
    Restore,
    Rows,
    TransactionStep,
}

/// <summary>The first byte of each encoding of a request to a leader. A number is never reused.</summary>
internal static class InvocationFormat
{
    public const byte Command = 1, Restore = 0x52, RestoreWithObjects = 0x53, Rows = 0x54, TransactionStep = 0x55;

    /// <summary>Identifies the encoding without checking the rest of the request.</summary>
    public static InvocationKind KindOf(ReadOnlyMemory<byte> invocation) => invocation.Span switch
    {
        [Command, ..] => InvocationKind.Command,
        [Restore or RestoreWithObjects, ..] => InvocationKind.Restore,
        [Rows, ..] => InvocationKind.Rows,
        [TransactionStep, ..] => InvocationKind.TransactionStep,
        _ => InvocationKind.Unknown,
    };
}
