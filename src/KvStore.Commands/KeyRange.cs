namespace KvStore.Commands;

/// <summary>
/// Which arguments are keys: from <paramref name="First"/> to <paramref name="Last"/> (negative: from the end), every
/// <paramref name="Step"/>th; the name is argument 0, and a first key of 0 means there are none. As Redis counts.
/// </summary>
public readonly record struct KeyRange(int First, int Last, int Step)
{
    public static readonly KeyRange None = new(0, 0, 0);
    public static readonly KeyRange One = new(1, 1, 1);
    public static readonly KeyRange Two = new(1, 2, 1);
    public static readonly KeyRange All = new(1, -1, 1);
    public static readonly KeyRange Pairs = new(1, -1, 2);

    /// <summary>The keys among a command's arguments (its name not among them).</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Of(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var last = LastOf(arguments.Count);
        for (var i = First; i <= last; i += Step) yield return arguments[i - 1];
    }

    /// <summary>How many keys there are among so many arguments (the name not counted).</summary>
    public int CountOf(int arguments) => First == 0 ? 0 : Math.Max(0, (LastOf(arguments) - First) / Step + 1);

    /// <summary>Whether the argument at <paramref name="index"/> (from 1, the name not counted) is a key, among so many.</summary>
    public bool IsKey(int index, int arguments) => First != 0 && index >= First && index <= LastOf(arguments) && (index - First) % Step == 0;

    /// <summary>Where the last key may be, among so many arguments (the name not counted); before <see cref="First"/> if there is none.</summary>
    public int LastOf(int arguments) => First == 0 ? -1 : Math.Min(arguments, Last < 0 ? arguments + 1 + Last : Last);
}
