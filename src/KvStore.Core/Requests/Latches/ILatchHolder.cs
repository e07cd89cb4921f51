namespace KvStore.Core.Latches;

/// <summary>Commands that wait for their latches.</summary>
internal interface ILatchHolder
{
    /// <summary>Is called once for a claim, on its first holder. It must neither block nor throw.</summary>
    /// <param name="claim">The claim, which each holder must release.</param>
    /// <param name="holders">All its holders, in the order in which their commands must take effect.</param>
    void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders);
}
