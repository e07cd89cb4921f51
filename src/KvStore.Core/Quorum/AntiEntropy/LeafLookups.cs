namespace KvStore.Core.AntiEntropy;

/// <summary>
/// Decides how a replica with a leaf index finds the keys of differing leaves. A lookup reads only those keys, but each at a
/// random position. A pass reads the whole partition in order, and is cheaper if many leaves differ.
/// </summary>
/// <param name="Keys">The number of keys in the partition.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="RandomReadBytes">The bytes that a pass reads in the time of one random read.</param>
internal readonly record struct LeafLookups(long Keys, long Bytes, int RandomReadBytes)
{
    /// <summary>What one step reads on average. Even a slow disk does that well within the timeout of an exchange.</summary>
    private const int StepKeys = 1000, StepBytes = 16 << 20;

    /// <summary>A record has at least a clock and a dot beside its key and value.</summary>
    private const int RecordOverhead = 48;

    private double RecordBytes => RecordOverhead + ((double)Math.Max(0, Bytes) / Math.Max(1, Keys));

    /// <summary>Whether to look up this many leaves of a level, rather than make a pass.</summary>
    public bool AreCheaper(int leaves, int level) => leaves * (RandomReadBytes + RecordBytes) <= LeavesOf(level) * RecordBytes;

    /// <summary>Returns how many leaves of a level one step looks up: at least one.</summary>
    public int LeavesPerStep(int level)
    {
        var keysPerStep = Math.Min(StepKeys, StepBytes / RecordBytes);
        var keysPerLeaf = (double)Math.Max(1, Keys) / LeavesOf(level);
        return (int)Math.Clamp(keysPerStep / keysPerLeaf, 1, StepKeys);
    }

    private static int LeavesOf(int level) => 1 << (HashTree.BitsPerLevel * level);
}
