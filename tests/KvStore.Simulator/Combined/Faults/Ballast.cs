using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Writes the volume that some faults need: a backlog of hints, tables with many blocks, or enough to fill a disk. Half of the
/// keys expire, so only the audit checks them.
/// </summary>
internal sealed class Ballast(Testbed testbed)
{
    private const int Keys = 100, NewKeys = 20;

    private static string Bucket => PolicyNames.Of(BucketPolicy.Siblings);

    /// <summary>Overwrites all keys with random values of a size. Some writes may fail.</summary>
    public Task Write(int valueBytes) => Write("ballast", Keys, valueBytes);

    /// <summary>Writes a few keys that nothing else writes, and returns them. Some writes may fail.</summary>
    public async Task<BucketKey[]> WriteNew()
    {
        await Write("new-ballast", NewKeys, valueBytes: 400);
        var bucket = BucketName.Create(Bucket);
        return [.. Enumerable.Range(0, NewKeys).Select(key => new BucketKey(bucket, Key.Of($"new-ballast{key}")))];
    }

    private async Task Write(string prefix, int keys, int valueBytes)
    {
        var connection = await testbed.Redis.Connect(bucket: Bucket);
        for (var key = 0; key < keys; key++) connection.Send($"SET {prefix}{key} {Value()}{(key % 2 == 0 ? " EX 30" : "")}");
        await connection.Receive(keys);
        connection.Close();

        string Value() =>
            string.Concat(Enumerable.Range(0, valueBytes / 16).Select(_ => $"{testbed.World.Random.NextUInt64():x16}"));
    }
}
