using KvStore.Cli.Membership;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.Tests;

public sealed class TransferSummarySpec
{
    private const string Source = """
        { "received_bytes": 0, "sent_bytes": 2048, "sent_bytes_per_second": 1024, "remaining_seconds": 999 }
        """;

    private const string Receiver = """
        { "received_bytes": 4096, "received_bytes_per_second": 2048, "sent_bytes": 0, "remaining_seconds": 170 }
        """;

    private const string WithoutImages = """{ "filling": [3], "sending": [{ "partition": 4, "to": "b" }] }""";

    [Theory]
    [InlineData("; 4.0 KiB at 2.0 KiB/s; about 3 min left", Source, Source, Receiver, WithoutImages)]
    [InlineData("; 2.0 KiB at 1.0 KiB/s; about 17 min left", Source)]
    [InlineData("; about 8 s left", """{ "received_bytes": 0, "sent_bytes": 0, "remaining_seconds": 8 }""")]
    [InlineData("", """{ "received_bytes": 0, "sent_bytes": 0, "remaining_seconds": null }""")]
    [InlineData("", WithoutImages)]
    public void The_summary_counts_each_byte_once_and_leaves_out_what_is_unknown(string expected, params string[] answers) =>
        Assert.Equal(expected, TransferSummary.Of(Array.ConvertAll(answers, Parse)).Suffix());

    [Fact]
    public void A_partition_that_receives_an_image_has_one_row_with_its_bytes()
    {
        var answer = Parse("""
            { "filling": [1, 2], "sending": [], "images": [
              { "partition": 1, "direction": "in", "peer": "b", "bytes": 1024, "total_bytes": 4096 },
              { "partition": 7, "direction": "out", "peer": "c", "bytes": 0, "total_bytes": 0 } ] }
            """);
        Assert.Equal(["a|is filled|1|a|1.0 KiB of 4.0 KiB", "a|is filled|2|a|", "a|sends|7|c|being prepared"], RowsOf(answer));
    }

    [Fact]
    public void Transfers_without_images_have_no_bytes() =>
        Assert.Equal(["a|is filled|3|a|", "a|sends|4|b|"], RowsOf(Parse(WithoutImages)));

    private static TransfersResponse Parse(string json) => PartialResponse.Of<TransfersResponse>(json);

    private static IEnumerable<string> RowsOf(TransfersResponse answer) =>
        TransfersCommand.RowsOf("a", answer, id => id).Select(row => string.Join('|', row));
}
