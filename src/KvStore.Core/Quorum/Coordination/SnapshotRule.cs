namespace KvStore.Core.Coordination;

/// <summary>
/// Decides whether separate reads of several keys show one moment. The keys are read in rounds, each of which begins after the
/// previous one has ended, and yields a stamp for each key that changes with every write.
/// <para>A state that any replica has shown is that of a write that had begun, or of a transaction that had committed. A later
/// read of a majority finds every acknowledged write, and waits for the parts of every committed transaction. If both have the
/// same stamp, the key therefore had that state from the first read until the second.</para>
/// </summary>
internal static class SnapshotRule
{
    /// <summary>Whether the second round shows the moment between the two.</summary>
    /// <param name="before">The stamps at any replica.</param>
    /// <param name="read">The stamps at a majority.</param>
    public static bool Holds(ReadOnlySpan<ulong> before, ReadOnlySpan<ulong> read) => before.SequenceEqual(read);

    /// <summary>
    /// Whether the second of three rounds shows one moment. If only one key has changed throughout, that is the moment at which
    /// it was read, so a single hot key fails no read.
    /// </summary>
    /// <param name="before">The stamps at any replica.</param>
    /// <param name="read">The stamps at a majority.</param>
    /// <param name="after">The stamps at a majority.</param>
    public static bool Holds(ReadOnlySpan<ulong> before, ReadOnlySpan<ulong> read, ReadOnlySpan<ulong> after)
    {
        if (Holds(read, after)) return true;
        var changed = 0;
        for (var i = 0; i < read.Length; i++)
        {
            if (before[i] != read[i] || read[i] != after[i]) changed++;
        }

        return changed == 1;
    }
}
