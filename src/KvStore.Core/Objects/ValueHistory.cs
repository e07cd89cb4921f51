namespace KvStore.Core.Objects;

/// <summary>How the commands of a turn came from the stored string to theirs. Increments are stored as such, to add up with those of others.</summary>
/// <param name="IsReplaced">Whether the value was set or deleted.</param>
/// <param name="Added">What was added after that; null where nothing was.</param>
public readonly record struct ValueHistory(bool IsReplaced, Int128? Added)
{
    public static readonly ValueHistory Replaced = new(IsReplaced: true, Added: null);

    public ValueHistory Plus(long amount) => this with { Added = (Added ?? 0) + amount };
}
