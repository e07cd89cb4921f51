namespace KvStore.Core.Binary;

/// <summary>
/// The hash codes of in-memory tables. Like <see cref="HashCode"/>, it has a random seed in each process, so it must never be
/// stored, sent or used for ordering.
/// </summary>
internal static class ProcessHash
{
    public static readonly long Seed = ((long)HashCode.Combine(1) << 32) ^ HashCode.Combine(2);

    public static int Of(ReadOnlySpan<byte> data) => (int)StableHash.Of(data, (ulong)Seed);
}
