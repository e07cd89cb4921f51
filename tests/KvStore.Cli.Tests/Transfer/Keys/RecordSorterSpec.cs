using KvStore.Transfer;

namespace KvStore.Cli.Transfer.Keys;

public sealed class RecordSorterSpec
{
    [Theory]
    [InlineData(1 << 10)]
    [InlineData(1 << 20)]
    public void Keys_ascend_by_their_bytes_and_equal_ones_keep_their_order(int runBytes)
    {
        var random = new Random(1);
        byte[][] pieces = [[0], [1], [255], new byte[6], "common prefix"u8.ToArray()];
        var keys = Enumerable.Range(0, 3000)
            .Select(_ => random.GetItems(pieces, random.Next(6)).SelectMany(piece => piece).ToArray()).ToList();
        using var sorter = new RecordSorter(runBytes);

        foreach (var (number, key) in keys.Index()) sorter.Add(key, BitConverter.GetBytes(number));

        var expected = keys.Index().OrderBy(key => Convert.ToHexString(key.Item), StringComparer.Ordinal);
        Assert.Equal(expected.Select(key => key.Index), sorter.Sorted().Select(value => BitConverter.ToInt32(value.Span)));
    }
}
