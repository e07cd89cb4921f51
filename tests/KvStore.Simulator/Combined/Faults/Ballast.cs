using KvStore.Core.Buckets;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>
/// Writes the volume that some faults need: a backlog of hints, tables with many blocks, or enough to fill a disk. Half of the
/// keys expire, so only the audit checks them.
/// </summary>
internal sealed class Ballast(Testbed testbed)
{
    private const int Keys = 100;

    /// <summary>Overwrites all keys with random values of a size. Some writes may fail.</summary>
    public async Task Write(int valueBytes)
    {
        var connection = await testbed.Redis.Connect(bucket: PolicyNames.Of(BucketPolicy.Siblings));
        for (var key = 0; key < Keys; key++) connection.Send($"SET ballast{key} {Value()}{(key % 2 == 0 ? " EX 30" : "")}");
        await connection.Receive(Keys);
        connection.Close();

        string Value() =>
            string.Concat(Enumerable.Range(0, valueBytes / 16).Select(_ => $"{testbed.World.Random.NextUInt64():x16}"));
    }
}
