using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using static KvStore.Cli.Transfer.Keys.TestRows;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>Tests what an import writes to a cluster, and what it rejects beforehand.</summary>
public sealed class ImportPlanSpec
{
    private const string Header = "bucket,key,value,sibling,ttl\n";

    private static readonly ImportOptions Usual = new(new InputOptions(), new KeySelection([], []));

    private static readonly ImportTarget Target = new(
        name => name.Value switch
        {
            "default" => BucketDefinition.Default(3),
            "locks" => BucketDefinition.Default(3) with { Policy = BucketPolicy.Strong },
            _ => null,
        },
        MaxValueBytes: 5);

    [Fact]
    public void Only_the_last_occurrence_of_a_duplicate_key_is_written_with_its_siblings() =>
        Assert.Equal(["locks a=3", "default a=4|a=4"], Entries(",a,1,1\n,a,2,2\nlocks,a,3\n,a,4,1\n,a,4,2\n", Usual));

    [Fact]
    public void Spaces_around_a_key_are_pointed_out()
    {
        using var progress = new ProgressLine();
        var diagnostics = new ImportPlan(new MemoryStream(Utf8("key,value\n a,1\nb ,2\n")), Usual, Target)
            .Check(progress, Assert.Fail, default);
        Assert.Contains("with a space", Assert.Single(diagnostics.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void The_marker_of_a_journal_is_left_out_and_a_selected_bucket_without_keys_is_pointed_out()
    {
        using var progress = new ProgressLine();
        var plan = new ImportPlan(
            new MemoryStream(Utf8($"{Header}locks,akka-persistence-journal,1\nlocks,a,2\n")),
            Usual with { Filter = new KeySelection(["locks", "default"], []) }, Target);
        var notes = string.Join('\n', plan.Check(progress, Assert.Fail, default).Notes);
        Assert.Equal("a=2", Pairs(Assert.Single(plan.Entries(now: 0)).Rows));
        Assert.Contains("events are not in an export", notes, StringComparison.Ordinal);
        Assert.Contains("no key of bucket 'default'", notes, StringComparison.Ordinal);
        Assert.DoesNotContain("'locks'", notes, StringComparison.Ordinal);
    }

    [Fact]
    public void A_selected_bucket_that_exists_nowhere_is_a_mistake() =>
        new TestImport(Utf8($"{Header}db1,a,2\n"), Usual with { Filter = new KeySelection(["db1", "crats"], []) })
            .AssertMistake("Neither the file nor the cluster has the bucket 'crats'");

    [Fact]
    public void Filters_look_at_the_bucket_of_the_file() => Assert.Equal(
        ["locks a=2"],
        Entries(
            "old,a,1,1\nold,a,2,2\nold,b,3\ngone,ab,4\n",
            Usual with
            {
                Filter = new KeySelection(["old"], ["a*"]),
                Into = BucketName.Create("locks"),
                TakesLatestSibling = true,
            }));

    [Theory]
    [InlineData("gone,a,1\ngone,b,1", "line 2: There is no bucket 'gone'")]
    [InlineData("kv.functions,a,1", "line 2: Bucket 'kv.functions' is reserved for internal use")]
    [InlineData(",a,12345\n,b,123456", "line 3, key 'b' in default: A value has 6 bytes")]
    [InlineData("locks,a,1,1\nlocks,a,2,2", "line 2, key 'a' in locks: The key has 2 siblings")]
    [InlineData(",a,1,1\n,b,1\n,a,2,2", "line 4: Sibling 2 must follow")]
    public void Rows_that_the_cluster_would_refuse_are_found_before_the_import(string rows, string expected) =>
        Assert.StartsWith(expected, Assert.Single(Checked(Utf8(Header + rows), Usual).Mistakes), StringComparison.Ordinal);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stream_that_is_cut_anywhere_in_its_rows_is_refused(bool isCsv)
    {
        var whole = Streamed(Of("a", "1"), Of("b", "2"), Of("c", "3"));
        Assert.All([whole, [.. whole, .. whole], Streamed(), Streamed(Of("a", "1"))], file =>
            Assert.Empty(Checked(file, Usual).Mistakes));
        // A CSV file that is cut within its first row does not contain the marker yet.
        for (var length = isCsv ? whole.AsSpan().IndexOf("first"u8) + 1 : 0; length < whole.AsSpan().TrimEnd("\r\n"u8).Length;
            length++)
            Assert.NotEmpty(Checked(whole[..length], Usual).Mistakes);
        Assert.Empty(
            Checked(whole[..whole.AsSpan(..^1).LastIndexOf((byte)'\n')], Usual with { AllowsUnfinished = true }).Mistakes);

        byte[] Streamed(params FileRow[] rows)
        {
            var bytes = new MemoryStream();
            using var output = new ExportStream(
                bytes, new RowWriter(isCsv ? RowFormat.Csv : RowFormat.Jsonl, isPlain: false, isStream: true));
            foreach (var row in rows) output.Write(row);
            output.Finish(default);
            return bytes.ToArray();
        }
    }

    [Fact]
    public void Repeated_keys_are_found_among_more_than_fit_in_memory()
    {
        var numbers = new Random(1).GetItems([.. Enumerable.Range(0, 500)], 1_000);
        using var keys = new RepeatedKeys(inMemory: 70);
        foreach (var number in numbers) keys.Add(BucketName.Default, Key.Of($"{number}"));
        Assert.Equal(numbers.Select((number, i) => Array.LastIndexOf(numbers, number) > i), keys.Find(default).Cast<bool>());
    }

    private static (ImportPlan Plan, IReadOnlyList<string> Mistakes) Checked(byte[] file, ImportOptions options)
    {
        using var progress = new ProgressLine();
        var plan = new ImportPlan(new MemoryStream(file), options, Target);
        return (plan, plan.Check(progress, Assert.Fail, default).Mistakes);
    }

    private static IEnumerable<string> Entries(string rows, ImportOptions options) =>
        Checked(Utf8(Header + rows), options).Plan.Entries(now: 0).Select(entry => $"{entry.Bucket} {Pairs(entry.Rows)}");
}
