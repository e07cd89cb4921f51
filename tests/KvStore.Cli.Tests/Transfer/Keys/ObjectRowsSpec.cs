using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Objects;
using KvStore.Parsers;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Hashes, lists, sets and sorted sets in files.</summary>
public sealed class ObjectRowsSpec
{
    private const string Header = "key|type|value|sibling|ttl|bucket\n";

    private static readonly ImportTarget Target = new(_ => BucketDefinition.Default(3), 40);

    [Theory]
    [InlineData("a|hash|[1]", "line 2: The value '[1]' is not a valid hash. Write it as JSON")]
    [InlineData("a|list|[1", "line 2: The value '[1' is not a valid list")]
    [InlineData("a|set|[]", "line 2: A set cannot be empty")]
    [InlineData("a|set|[null]", "line 2: The value has a null")]
    [InlineData("a|zset|{\"m\":\"NaN\"}", "line 2: The score 'NaN' must be a number")]
    [InlineData("a|set|[1]|2", "line 2: Sibling 2 must follow")]
    [InlineData("a|set|[1]|1\na|list|[1]|2", "line 3: The key is a set in the row before")]
    [InlineData("a|set|[1]|1\na|set|[2]|2|5", "line 3: A set has one expiry")]
    [InlineData("a|set|[12345678901234567890123456789012345678901]", "line 2, key 'a' in default: A member has 41 bytes")]
    public void An_error_is_found_before_anything_is_written(string rows, string mistake) =>
        Assert.StartsWith(mistake, Assert.Single(Checked(rows, Target).Mistakes), StringComparison.Ordinal);

    [Fact]
    public void Of_two_fields_with_one_name_the_later_counts() => Assert.Equal(
        ["2"u8.ToArray(), "3"u8.ToArray()],
        Checked("a|hash|{\"g\":1,\"f\":2}|1\na|hash|{\"g\":3}|2", Target).Plan.Entries(0).Single().ToMembers().From(0)
            .Select(field => field.Value.ToArray()));

    [Fact]
    public void A_long_list_is_one_key_in_small_parts_whose_positions_ascend_and_only_its_last_occurrence_counts()
    {
        var numbers = Enumerable.Range(0, 20_000).ToArray();
        var list = string.Concat(numbers.Chunk(9_000).Select((some, i) => $"a|list|[{string.Join(',', some)}]|{i + 1}\n"));
        var plan = Checked(list + list, Target).Plan;
        var entries = plan.Entries(0).ToList();
        Assert.Equal((1, 1), (plan.Keys, plan.Repeated));
        Assert.All(entries, (entry, i) => Assert.Equal((i == 0, i == entries.Count - 1), (entry.IsFirst, entry.IsLast)));
        Assert.All(entries, entry => Assert.InRange(entry.Rows.Sum(row => row.Bytes), 1, RestoredPart.UsualBytes));
        var whole = Members.OfSorted(ObjectType.List, entries.SelectMany(entry => entry.ToMembers().From(0)));
        Assert.Equal(numbers, whole.From(0).Select(element => int.Parse(element.Value.Span)));
    }

    [Fact]
    public void No_formula_begins_where_a_spreadsheet_splits_at_semicolons() => Assert.DoesNotContain(
        (byte)';',
        Written([Of("k", "") with { Type = ObjectType.Set, Members = [new Member(Utf8("a;=1+1"), default)] }], RowFormat.Csv));

    [Fact]
    public void Any_members_are_read_or_refused() => ParserFuzzer.Run(
        [
            Utf8("""{"key":"a","type":"zset","value":{"YQ==":1e3,"":"inf"},"value_encoding":"base64"}"""),
            Utf8(Header + "a|list|[1,\"\\u00e9\"]"),
        ],
        file => Read(file).Findings.Mistakes.Count == 0, bytesPerByte: 1_000, atLeast: 4 << 20);

    private static (ImportPlan Plan, IReadOnlyList<string> Mistakes) Checked(string rows, ImportTarget target)
    {
        using var progress = new ProgressLine();
        var plan = new ImportPlan(
            new MemoryStream(Utf8(Header + rows)), new ImportOptions(new InputOptions(), new KeySelection([], [])), target);
        return (plan, plan.Check(progress, Assert.Fail, default).Mistakes);
    }
}
