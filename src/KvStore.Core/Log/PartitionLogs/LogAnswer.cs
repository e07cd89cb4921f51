namespace KvStore.Core.PartitionLogs;

/// <summary>What an <see cref="IRowFunction"/> returns when it is done. Functions on strong keys add their own cases.</summary>
internal abstract record LogAnswer
{
    /// <summary>The reply to a command, restore batch or row request, as it is sent.</summary>
    public record Encoded(ReadOnlyMemory<byte> Bytes) : LogAnswer;

    /// <summary>An earlier attempt has run. The function rebuilds its answer from the entry.</summary>
    public sealed record Recorded(RecordedReply Entry) : LogAnswer;

    /// <summary>The call has no reply yet, and runs again.</summary>
    public abstract record Unfinished : LogAnswer
    {
        /// <summary>The function that the call runs from now on; null if it keeps its own.</summary>
        public IRowFunction? Continuation { get; init; }
    }

    /// <summary>The call is a <see cref="DetachedRead"/>, which starts once the batch has ended.</summary>
    public sealed record ReadAdmitted : Unfinished;

    /// <summary>The call has done nothing, and joins the <see cref="ParkedCalls"/>.</summary>
    public sealed record KeyReserved : Unfinished
    {
        public static readonly KeyReserved Instance = new();
    }
}
