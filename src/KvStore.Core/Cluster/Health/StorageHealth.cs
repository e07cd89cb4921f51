namespace KvStore.Core.Health;

/// <summary>The state of a node's storage at one moment, as reported in reply to a probe.</summary>
/// <param name="WriteDelay">The age of the oldest unfinished write, or the duration of one that has just finished.</param>
/// <param name="ReadDelay">The same for reads of single keys from disk.</param>
/// <param name="IsFull">Whether the disk is full.</param>
internal readonly record struct StorageHealth(TimeSpan WriteDelay, TimeSpan ReadDelay, bool IsFull)
{
    /// <summary>
    /// What a node that reaches no other site reports to clients. Those that know no sites see hanging writes, and avoid it too.
    /// </summary>
    public static readonly StorageHealth CutOff = new(TimeSpan.FromMinutes(1), default, IsFull: false);

    /// <summary>
    /// The longest of the last few writes, however long ago they finished. It shows the speed of a disk that is idle now.
    /// </summary>
    public TimeSpan RecentWrite { get; init; }

    /// <summary>Whether the node is healing damaged data.</summary>
    public bool IsDamaged { get; init; }

    public TimeSpan Delay => WriteDelay > ReadDelay ? WriteDelay : ReadDelay;
}
