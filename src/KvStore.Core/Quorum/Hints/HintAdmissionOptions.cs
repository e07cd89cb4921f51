namespace KvStore.Core.Hints;

/// <summary>The rate at which a returning node accepts hints, from all senders combined.</summary>
internal sealed record HintAdmissionOptions
{
    /// <summary>The initial rate, in bytes per second.</summary>
    public long StartRate { get; init; } = 1L << 20;

    /// <summary>The minimum rate, which ensures that delivery always progresses.</summary>
    public long MinRate { get; init; } = 128L << 10;

    /// <summary>The maximum rate.</summary>
    public long MaxRate { get; init; } = 64L << 20;

    /// <summary>The time for which a sender keeps its share after its last request.</summary>
    public TimeSpan ShareFor { get; init; } = TimeSpan.FromSeconds(3);
}
