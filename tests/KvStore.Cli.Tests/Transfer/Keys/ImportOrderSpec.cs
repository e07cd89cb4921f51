using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

public sealed class ImportOrderSpec
{
    private readonly Ring _ring = RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(new NodeId(1, 1), "host:4053")], 64);

    [Theory]
    [InlineData(4096)]
    [InlineData(1 << 20)]
    public void Small_keys_follow_the_others_unchanged_and_sorted_by_partition_and_key(int runBytes)
    {
        var entries = Enumerable.Range(0, 1000).Select(EntryOf).ToList();
        var expected = entries.Where(entry => !entry.IsSmall).Concat(entries.Where(entry => entry.IsSmall)
            .OrderBy(entry => (_ring.PartitionOf(new BucketKey(entry.Bucket, entry.Rows[0].Key)).Value, entry.Rows[0].Key)));
        var order = new ImportOrder(_ring, [_ring.Buckets.Find(BucketName.Default)!], runBytes);
        Assert.Equal(expected.SelectMany(Describe), order.Sort(entries, () => { }).SelectMany(Describe));
    }

    private static ImportEntry EntryOf(int number)
    {
        var row = new FileRow(null, Key.Of($"k{number}"), new byte[number % 50], ExpiresAt: number - 5) { Line = number };
        var field = new Member(new byte[1], new byte[2]) { ExpiresAt = number };
        return new ImportEntry(BucketName.Default, (number % 10) switch
        {
            0 => [row with { Value = new byte[ImportBatches.MaxKeyBytes + 1] }],
            1 => [row, row with { Value = new byte[3] }],
            2 => [row with { Type = ObjectType.Hash, Members = [field] }],
            _ => [row],
        });
    }

    private static IEnumerable<string> Describe(ImportEntry entry) => entry.Rows.Select(row =>
        $"{row.Key} {row.Type} {row.Value.Length} {row.ExpiresAt} {row.Line} "
        + string.Concat(row.Members.Select(member => (member.Name.Length, member.Value.Length, member.ExpiresAt))));
}
