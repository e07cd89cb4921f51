using KvStore.Core.Objects;
using static KvStore.Cli.Transfer.Keys.TestRows;
using StreamContent = KvStore.Redis.Commands.Streams.StreamContent;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Tests the import of streams and of fields with expiries from text files.</summary>
public sealed class StreamRowsSpec
{
    private const string Entry = """{"id":"5-1","fields":["f","v"]}""", Last = """{"last_id":"5-1"}""";

    private const string Group = """{"group":"g","last_id":"0"}""", Pending = """{"group":"g","consumer":"c","pending":"5-1"}""";

    [Theory]
    [InlineData(Entry, "The entries of a stream must be followed")]
    [InlineData($"{Entry},{Entry},{Last}", "The entry 5-1 must have a higher ID")]
    [InlineData($"{Last},{Entry}", "The entry 5-1 must precede")]
    [InlineData($$"""{{Entry}},{"last_id":"5-0"}""", "The stream's last ID must be at least")]
    [InlineData($$"""{"id":"1","fields":["f"]},{{Last}}""", "The entry 1-0 must have at least one field")]
    [InlineData($"{Last},{Group},{Group}", "A stream has the same group twice")]
    [InlineData($"{Last},{Group},{Pending}", "A consumer must follow its group")]
    public void An_inconsistent_stream_refuses_the_file_and_is_named(string items, string mistake) =>
        new TestImport(Stream(items)).AssertMistake($"line 1, key 'k' in default: {mistake}");

    [Theory]
    [InlineData("""{"last_id":"soon"}""", "The last_id 'soon' of a stream must be an ID")]
    [InlineData("""{"last_id":"1","entries_added":-1}""", "The entries_added '-1' of a stream must be")]
    [InlineData("""{"id":"1"}""", "The value")]
    public void A_malformed_stream_refuses_the_file(string items, string mistake) =>
        new TestImport(Stream(items)).AssertMistake($"line 1: {mistake}");

    [Fact]
    public void A_large_stream_is_written_in_parts()
    {
        var items = string.Concat(Enumerable.Range(1, 10_000).Select(i => $$"""{"id":"{{i}}-0","fields":["f","v"]},"""));
        var parts = new TestImport(
            Stream($$"""{{items}}{"last_id":"10000-0"},{{Group}},{"group":"g","consumer":"c"},{{Pending}}""")).Entries();
        var stream = StreamContent.Of(Members.OfSorted(ObjectType.Stream, parts.SelectMany(part => part.ToMembers().From(0))));
        Assert.InRange(parts.Count, 3, 5);
        Assert.Equal((10_000, 10_000, 1), (stream.Length, stream.EntriesAdded, stream.Groups[0].Pending.Count));
    }

    private static byte[] Stream(string items) => Utf8($$"""{"key":"k","type":"stream","value":[{{items}}]}""");
}
