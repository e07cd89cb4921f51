namespace KvStore.Node.Memory;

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
