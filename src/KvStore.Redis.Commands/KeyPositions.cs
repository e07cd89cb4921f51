namespace KvStore.Redis.Commands;

/// <summary>
/// The positions of a command's keys, as in Redis: from <paramref name="First"/> to <paramref name="Last"/> (negative counts from
/// the end), in steps of <paramref name="Step"/>. The name is position 0, and a first position of 0 means no keys.
/// </summary>
internal readonly record struct KeyPositions(int First, int Last, int Step)
{
    public static readonly KeyPositions None = new(0, 0, 0);
    public static readonly KeyPositions One = new(1, 1, 1);
    public static readonly KeyPositions Two = new(1, 2, 1);
    public static readonly KeyPositions All = new(1, -1, 1);
    public static readonly KeyPositions Pairs = new(1, -1, 2);

    /// <summary>Returns the keys among a command's arguments, which exclude the name.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Of(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var last = LastOf(arguments.Count);
        for (var i = First; i <= last; i += Step) yield return arguments[i - 1];
    }

    /// <summary>Returns the number of keys for a number of arguments, excluding the name.</summary>
    public int CountOf(int arguments) => First == 0 ? 0 : Math.Max(0, (LastOf(arguments) - First) / Step + 1);

    /// <summary>
    /// Returns whether the argument at the 1-based <paramref name="index"/> is a key. The argument count excludes the name.
    /// </summary>
    public bool IsKey(int index, int arguments) =>
        First != 0 && index >= First && index <= LastOf(arguments) && (index - First) % Step == 0;

    /// <summary>
    /// Returns the last possible key position for a number of arguments, excluding the name. It is below <see cref="First"/> if
    /// there is no key.
    /// </summary>
    public int LastOf(int arguments) => First == 0 ? -1 : Math.Min(arguments, Last < 0 ? arguments + 1 + Last : Last);
}
