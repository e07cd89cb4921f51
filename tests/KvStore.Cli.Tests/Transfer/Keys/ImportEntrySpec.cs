using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

public sealed class ImportEntrySpec
{
    private const long Never = 0, Past = 5, Now = 10, Future = 15;

    [Theory]
    [InlineData(new[] { Past, Future }, new[] { 2 })]
    [InlineData(new[] { Past, Past }, new int[0])]
    [InlineData(new[] { Past, Never, Past }, new[] { 2, 3 })]
    public void An_expired_sibling_is_written_only_if_it_hides_a_live_one(long[] expiries, int[] written)
    {
        var rows = expiries.Select((expiry, index) => new FileRow(null, Key.Of("k"), default, expiry, Sibling: index + 1));
        var entry = new ImportEntry(BucketName.Default, [.. rows]);
        Assert.Equal(written, entry.RowsToWrite(Now).Select(row => row.Sibling));
    }
}
