namespace KvStore.EndToEnd;

/// <summary>Reads and compares the data of stopped nodes, using kv dump.</summary>
internal static class DataDumps
{
    /// <summary>The lines of one node's keys, by partition.</summary>
    public static async Task<ILookup<int, string>> Of(string directory)
    {
        var dump = await Programs.Kv("dump", directory);
        Assert.True(dump.ExitCode == 0, dump.Errors);
        return dump.Output.Split('\n').Skip(1).ToLookup(line => int.Parse(line[..line.IndexOf('\t')]));
    }

    /// <summary>
    /// Returns the total number of keys. Fails unless each partition has the given number of identical replicas.
    /// </summary>
    public static int AssertAlike(IReadOnlyList<ILookup<int, string>> dumps, int replicas)
    {
        var keys = 0;
        foreach (var partition in dumps.SelectMany(dump => dump.Select(lines => lines.Key)).Distinct().Order())
        {
            var holders = dumps.Where(dump => dump.Contains(partition)).ToList();
            Assert.True(holders.Count == replicas, $"{holders.Count} nodes hold partition {partition}");
            keys += AssertAlike(partition, holders);
        }
        return keys;
    }

    /// <summary>
    /// Returns the total number of keys. Fails unless the primaries of each partition are identical. A former primary may still
    /// have its old data.
    /// </summary>
    /// <param name="dumps">The dumps, by node id.</param>
    /// <param name="primaries">The node ids of each partition's primaries.</param>
    public static int AssertAlike(IReadOnlyDictionary<string, ILookup<int, string>> dumps, ILookup<int, string> primaries) =>
        primaries.Sum(partition => AssertAlike(partition.Key, [.. partition.Select(primary => dumps[primary])]));

    /// <summary>
    /// Omits the deleted and expired keys that some primary has reaped. Each primary removes such a key, or replaces an expired
    /// object with a tombstone of its own, so they differ in it until their next exchange.
    /// </summary>
    public static Dictionary<string, ILookup<int, string>> WithoutReaped(
        IReadOnlyDictionary<string, ILookup<int, string>> dumps, ILookup<int, string> primaries, Func<string, bool> isExpired)
    {
        static string KeyOf(string line) => string.Join('\t', line.Split('\t')[..3]);
        bool IsReaped(int partition, string line) => (IsDeleted(line) || isExpired(line)) && primaries[partition]
            .Select(primary => dumps[primary][partition].FirstOrDefault(copy => KeyOf(copy) == KeyOf(line)))
            .Any(copy => copy is null || (isExpired(line) && IsDeleted(copy)));

        return dumps.ToDictionary(dump => dump.Key, dump => dump.Value
            .SelectMany(lines => lines.Where(line => !IsReaped(lines.Key, line)), (lines, line) => (Partition: lines.Key, line))
            .ToLookup(kept => kept.Partition, kept => kept.line));
    }

    /// <summary>Returns whether all versions in a line are tombstones.</summary>
    public static bool IsDeleted(string line) => line.Split('\t')[^1].Split(' ').All(value => value == "deleted");

    private static int AssertAlike(int partition, List<ILookup<int, string>> holders)
    {
        var copies = holders.Select(dump => string.Join('\n', dump[partition])).Distinct().ToList();
        Assert.True(copies.Count == 1, $"the copies of partition {partition} differ:\n{string.Join("\n--\n", copies)}");
        return holders[0][partition].Count();
    }
}
