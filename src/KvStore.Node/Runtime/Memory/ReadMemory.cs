namespace KvStore.Node.Memory;

/// <summary>
/// Reserves one large reply for a read whose connection reserves none: that of a .NET client, the console or the store itself.
/// </summary>
/// <param name="node">The node's memory.</param>
/// <param name="within">The longest wait.</param>
internal sealed class ReadMemory(RequestMemory node, TimeSpan within) : IReplyMemory
{
    private readonly RequestMemory.Share _share = (node.Reads ?? node).Open();

    public async Task<bool> Reserve(long limit, int refusals, TimeProvider time)
    {
        if (within <= TimeSpan.Zero) return false;
        using var givesUp = time.CreateTimer(_ => _share.Dispose(), state: null, within, Timeout.InfiniteTimeSpan);
        try
        {
            await _share.TakeForReply(RequestMemory.CopiesOfReply * limit, CancellationToken.None);

            // The timer may have disposed of the share before this thread continued.
            return _share.Held > 0;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public void Settle(long limit, bool isUsed) => _share.Dispose();
}

/// <summary>The memory in which a client's large replies are reserved before they are produced.</summary>
internal interface IReplyMemory
{
    /// <summary>Waits for the memory of a reply. Returns false, and holds nothing, if the request must end instead.</summary>
    /// <param name="limit">The size of the reply.</param>
    /// <param name="refusals">How often the request was refused. Many mean that its leader lacks memory.</param>
    /// <param name="time">The clock.</param>
    Task<bool> Reserve(long limit, int refusals, TimeProvider time);

    /// <summary>Ends a reservation. If it is used, the reply stays charged until the client has been sent it.</summary>
    void Settle(long limit, bool isUsed);
}
