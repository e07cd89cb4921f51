namespace KvStore.Simulator.Expectations;

/// <summary>A client's request for one key.</summary>
internal sealed record UserRequest(Verb Verb, string Key)
{
    /// <summary>The field of every hash that is incremented.</summary>
    public const string Field = "sum";

    /// <summary>The value to store. No other request for the key has it, so a value that is read identifies its write.</summary>
    public string? Value { get; init; }

    public TimeSpan? TimeToLive { get; init; }

    /// <summary>An increment's <see cref="CounterChecker.AmountOf">amount</see>.</summary>
    public long Amount { get; init; }

    /// <summary>The read whose causal context the request passes.</summary>
    public UserCall? Basis { get; init; }

    public bool IsOnCounter => Verb is Verb.Increment or Verb.GetCounter or Verb.IncrementField or Verb.GetField;

    public bool ReplacesOnlyItsBasis => Verb is Verb.SetWithContext or Verb.DeleteWithContext;

    /// <summary>Whether it replaces only a state that it has read in the same step.</summary>
    public bool IsConditional => Verb is Verb.SetIfAbsent or Verb.SetIfUnchanged or Verb.GetAndDelete;

    /// <summary>Whether a side without the majority must refuse it.</summary>
    public bool NeedsMajority => IsConditional || Verb is Verb.Delete or Verb.Increment or Verb.IncrementField;

    public override string ToString()
    {
        var value = Value is null ? "" : $" '{Value}'";
        var amount = Amount == 0 ? "" : $" by 0x{Amount:x}";
        var expiry = TimeToLive is { } life ? $" for {life.TotalSeconds} s" : "";
        var basis = Basis is null ? "" : $" having read [{string.Join(", ", Basis.Reply.Values!)}]";
        return $"{Verb} {Key}{value}{amount}{expiry}{basis}";
    }
}
