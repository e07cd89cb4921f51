namespace KvStore.Core.Counting;

/// <summary>Totals over a set of keys. Totals can be added and subtracted in any order.</summary>
/// <param name="Keys">The number of keys.</param>
/// <param name="Bytes">The size of the keys and their values.</param>
/// <param name="Expiring">The number of keys that have an expiry.</param>
/// <param name="Names">The sum of the keys' hashes. It distinguishes replicas that have the same number of different
/// keys.</param>
internal readonly record struct KeyTotals(long Keys, long Bytes, long Expiring, ulong Names)
{
    public KeyTotals Plus(KeyTotals other) =>
        new(Keys + other.Keys, Bytes + other.Bytes, Expiring + other.Expiring, unchecked(Names + other.Names));

    public KeyTotals Negated() => new(-Keys, -Bytes, -Expiring, unchecked(0 - Names));
}
