namespace KvStore.DynamoDb.Tables.Values;

public sealed class KeyEncodingSpec
{
    private readonly RandomValues _values = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keys_never_collide_and_sort_by_sort_key_within_a_partition_key(bool inIndex)
    {
        for (var i = 0; i < 10 * RandomValues.Rounds; i++)
        {
            var a = Key();
            var b = Key();
            var tableKeyOfA = Key();
            var tableKeyOfB = Key();
            var order = Math.Sign(Encode(a, tableKeyOfA, inIndex).AsSpan().SequenceCompareTo(Encode(b, tableKeyOfB, inIndex)));
            Assert.Equal(a == b && (!inIndex || tableKeyOfA == tableKeyOfB), order == 0);
            if (a != b && SamePartition(a, b)) Assert.Equal(Math.Sign(a.Sort.Span.SequenceCompareTo(b.Sort.Span)), order);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_range_holds_exactly_the_keys_that_match(bool inIndex)
    {
        for (var i = 0; i < 10 * RandomValues.Rounds; i++)
        {
            var key = Key();
            var probe = Key();
            var encoded = Encode(key, Key(), inIndex);
            Assert.Equal(key == probe, KeyEncoding.EqualTo(probe, inIndex).Contains(encoded));
            Assert.Equal(
                SamePartition(key, probe) && key.Sort.Span.StartsWith(probe.Sort.Span),
                KeyEncoding.BeginningWith(probe, inIndex).Contains(encoded));
        }
    }

    [Fact]
    public void The_longest_index_key_leaves_room_for_a_prefix_in_the_engines_8_KiB()
    {
        var zeros = new ItemKey(new byte[ItemLimits.PartitionKeyBytes], new byte[ItemLimits.SortKeyBytes]);
        var several = KeyEncoding.Combine(
            [.. Enumerable.Repeat(zeros.Partition[..512], 4)], [.. Enumerable.Repeat(zeros.Sort[..256], 4)]);
        Assert.Equal(KeyEncoding.MaxBytes, KeyEncoding.OfIndexEntry(several, zeros).Length);
        Assert.InRange(KeyEncoding.MaxBytes, 0, 8192 - 512);
    }

    private static bool SamePartition(ItemKey a, ItemKey b) => a.Partition.Span.SequenceEqual(b.Partition.Span);

    private static byte[] Encode(ItemKey key, ItemKey tableKey, bool inIndex) =>
        inIndex ? KeyEncoding.OfIndexEntry(key, tableKey) : KeyEncoding.OfItem(key);

    private ItemKey Key() => new(_values.OneOf<byte[]>([0], [0, 0], [0, 0xFF], [0xFF]), _values.Bytes());
}
