namespace KvStore.Simulator.Expectations;

/// <summary>What a client was told.</summary>
internal sealed record UserReply(ReplyStatus Status)
{
    public static readonly UserReply Acknowledged = new(ReplyStatus.Acknowledged);

    /// <summary>The reply to a <see cref="Verb.SetIfAbsent"/> that has found a value.</summary>
    public static readonly UserReply Present = Refused("the key has a value") with { FoundValue = true };

    /// <summary>The values that the key had, or a counter's sum. Null if the reply does not say.</summary>
    public IReadOnlyList<string>? Values { get; init; }

    /// <summary>Whether <see cref="Values"/> has all siblings. A Redis client gets only the latest.</summary>
    public bool HasAllSiblings { get; init; }

    /// <summary>Whether the reply says that the key had a value, without saying which.</summary>
    public bool FoundValue { get; init; }

    /// <summary>The causal context of a read, in the form of its port.</summary>
    public string Context { get; init; } = "";

    public string Problem { get; init; } = "";

    public static UserReply Refused(string problem) => new(ReplyStatus.Refused) { Problem = problem };

    public static UserReply Unknown(string problem) => new(ReplyStatus.Unknown) { Problem = problem };

    public static UserReply Latest(string? value) => Acknowledged with { Values = value is null ? [] : [value] };

    public static UserReply Siblings(IEnumerable<string> values, string context = "") =>
        Acknowledged with { Values = [.. values], HasAllSiblings = true, Context = context };

    public override string ToString() => Status switch
    {
        ReplyStatus.Acknowledged when Values is not null => $"[{string.Join(", ", Values)}]",
        ReplyStatus.Acknowledged => FoundValue ? "acknowledged, had a value" : "acknowledged",
        ReplyStatus.Refused => $"refused ({Problem})",
        _ => $"unknown ({Problem})",
    };
}
