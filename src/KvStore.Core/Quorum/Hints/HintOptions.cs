namespace KvStore.Core.Hints;

/// <summary>Limits on the age, number and delivery of hints.</summary>
internal sealed record HintOptions
{
    /// <summary>The time that a primary may be unreachable before its hints expire and anti-entropy takes over.</summary>
    public TimeSpan Window { get; init; } = TimeSpan.FromHours(3);

    /// <summary>The maximum total size of hinted states, in bytes.</summary>
    public long MaxBytes { get; init; } = 20L << 30;

    /// <summary>The maximum number of hints. Each uses about 200 bytes of memory.</summary>
    public int MaxHints { get; init; } = 2_000_000;

    /// <summary>The maximum number of deliveries in flight, to all primaries combined.</summary>
    public int MaxInFlight { get; init; } = 256;

    /// <summary>The maximum number of one primary's hints in a quota request.</summary>
    public int MaxAsk { get; init; } = 64;
}
