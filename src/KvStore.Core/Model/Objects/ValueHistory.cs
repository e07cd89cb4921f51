namespace KvStore.Core.Objects;

/// <summary>
/// Describes how a batch derived its string from the stored one. Increments are stored separately, so that concurrent ones add
/// up.
/// </summary>
/// <param name="IsReplaced">Whether the value was set or deleted.</param>
/// <param name="Added">The sum of the increments after that; null if there were none.</param>
internal readonly record struct ValueHistory(bool IsReplaced, Int128? Added)
{
    public static readonly ValueHistory Replaced = new(IsReplaced: true, Added: null);

    public ValueHistory Plus(long amount) => this with { Added = (Added ?? 0) + amount };
}
