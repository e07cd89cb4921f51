using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Wire.Tests;

/// <summary>Released clients and nodes send these bytes.</summary>
public sealed class InvocationKindSpec
{
    [Theory]
    [InlineData("01", nameof(InvocationKind.Command))]
    [InlineData("52", nameof(InvocationKind.Restore))]
    [InlineData("53", nameof(InvocationKind.Restore))]
    [InlineData("5401", nameof(InvocationKind.Rows))]
    [InlineData("55", nameof(InvocationKind.TransactionStep))]
    [InlineData("56", nameof(InvocationKind.Spanning))]
    [InlineData("57", nameof(InvocationKind.Evict))]
    [InlineData("58", nameof(InvocationKind.Table))]
    [InlineData("59", nameof(InvocationKind.Feed))]
    [InlineData("5a", nameof(InvocationKind.Unknown))]
    [InlineData("", nameof(InvocationKind.Unknown))]
    public void The_first_byte_gives_the_kind(string hex, string kind) =>
        Assert.Equal(kind, new ClientProtocol.RunCommand(default, default, Convert.FromHexString(hex), default).Kind.ToString());

    [Fact]
    public void Clients_may_send_only_these_row_requests() => Assert.Equal(
        [5, 6, 8, 9, 10, 11, 12, 13, 24, 25],
        Enumerable.Range(0, 256).Where(kind => RowRequest.IsOpenToClients(new byte[] { 0x54, (byte)kind })));

    [Fact]
    public void A_row_request_kind_is_not_truncated_to_one_byte()
    {
        Assert.NotNull(RowRequest.Decode(Convert.FromHexString("54030161")));
        Assert.Null(RowRequest.Decode(Convert.FromHexString("5483020161")));
    }
}
