using System.Text;
using System.Text.Json;
using KvStore.Cli.Accounts;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer.Tables;

/// <summary>Runs kv import and kv export on tables against a node in this process, whose DynamoDB port is off.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class TableCommandsSpec : IClassFixture<AccountCommandsSpec.OpenNode>, IDisposable
{
    private const string State = "XDG_STATE_HOME";

    /// <summary>As DynamoDB describes an on-demand table, one of whose indexes is being deleted.</summary>
    private const string Described = """
        {"Table":{"TableName":"source","TableStatus":"UPDATING","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
        "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"n","AttributeType":"N"},
        {"AttributeName":"old","AttributeType":"S"}],"BillingModeSummary":{"BillingMode":"PAY_PER_REQUEST"},
        "ProvisionedThroughput":{"NumberOfDecreasesToday":0,"ReadCapacityUnits":0,"WriteCapacityUnits":0},
        "GlobalSecondaryIndexes":[{"IndexName":"by-n","KeySchema":[{"AttributeName":"n","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"},"ProvisionedThroughput":{"ReadCapacityUnits":0,"WriteCapacityUnits":0}},
        {"IndexName":"by-old","IndexStatus":"DELETING","KeySchema":[{"AttributeName":"old","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"}}],"Tags":[{"Key":"team","Value":"shop"}],
        "TimeToLiveSpecification":{"Enabled":true,"AttributeName":"until"}}}
        """;

    private readonly AccountsFixture _node;
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-tables-").FullName;
    private readonly string? _state = Environment.GetEnvironmentVariable(State);

    public TableCommandsSpec(AccountCommandsSpec.OpenNode node)
    {
        _node = node;
        Environment.SetEnvironmentVariable(State, _folder);
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(State, _state);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_copy_has_the_definition_and_every_item_even_one_that_fits_no_index()
    {
        var deep = Enumerable.Range(0, 31).Aggregate("""{"NULL":true}""", (inner, _) => $$"""{"L":[{{inner}}]}""");
        string[] items =
        [
            """{"id":{"S":"\uFFFF\u0000ä"},"n":{"S":"no number"},"b":{"BS":["AP8="]}}""",
            $$"""{"id":{"S":"deep"},"d":{{deep}}}""",
            .. Enumerable.Range(0, 4)
                .Select(i => $$$"""{"id":{"S":"large{{{i}}}"},"v":{"S":"{{{new string('x', 400_000)}}}"}}"""),
            .. Enumerable.Range(0, 200).Select(Item),
        ];
        var lines = items.Select(Line).ToList();
        var definition = Write("table.json", Described);
        var (code, _, notes) = await Kv("import", Write("in.jsonl", [.. lines]), "--definition", definition);
        Assert.True(code == ExitCode.Done, notes);
        Assert.StartsWith("line 1: Type mismatch for Index Key n", notes, StringComparison.Ordinal);
        await Done("export", In("out.jsonl.gz"), "--table", "source");
        Assert.EndsWith("created: copy\n", await Done("import", In("out.jsonl.gz"), "--into", "copy"), StringComparison.Ordinal);

        Assert.Equal(lines.Order(StringComparer.Ordinal), await Exported("copy"));
        var copy = (await Find("copy"))!;
        Assert.Equal(("by-n", "until", "shop"), (copy.Indexes.Single().Name, copy.TimeToLiveAttribute, copy.Tags["team"]));
    }

    [Fact]
    public async Task Nothing_is_written_from_a_file_with_an_error_and_the_last_of_equal_keys_wins()
    {
        var file = Write("in.json", Item(1), """{"id":{"N":"2"}}""", Item(3), """{"id":{"S":"1"},"later":{"BOOL":true}}""");
        await Refused("add --partition-key", "import", file, "--table", "checked");
        string[] import = ["import", file, "--table", "checked", "--partition-key", "id:S"];
        await Refused("line 2: Type mismatch for key id expected: S actual: N.", import);
        await Done([.. import, "--skip-refused", "--dry-run"]);
        Assert.Null(await Find("checked"));

        var report = JsonElement.Parse(await Done([.. import, "--skip-refused", "--json"]));
        Assert.Equal((2, 1, 1), (report.Number("items"), report.Number("repeated"), report.Number("refused")));
        Assert.EndsWith(
            "left out: 1 item, there already\n",
            await Done("import", Write("more.json", Line(Item(1)), Line(Item(4))), "--table", "checked", "--keep-existing"),
            StringComparison.Ordinal);
        Assert.Equal(
            [Line("""{"id":{"S":"1"},"later":{"BOOL":true}}"""), Line(Item(3)), Line(Item(4))], await Exported("checked"));
        await Refused("exists with another key", "import", file, "--table", "checked", "--partition-key", "id:N");
    }

    [Fact]
    public async Task An_export_of_keys_names_the_tables_and_one_file_holds_them_all()
    {
        foreach (var name in (string[])["aaa", "aab"])
            await Done("import", Write("empty.json", ""), "--table", name, "--partition-key", "id:S");
        Assert.Matches(@"warning: the cluster has \d+ DynamoDB tables \(aaa, aab", (await Kv("export", In("keys.jsonl"))).Errors);
        await Done("export", In("all.jsonl"), "--all-tables");
        await Refused("several tables", "import", In("all.jsonl"), "--into", "one");
        await Refused("has no table 'other'", "import", In("all.jsonl"), "--table", "other");
        await Refused("only one --table", "export", In("plain.jsonl"), "--all-tables", "--plain");
        await Refused("there is no table 'other'", "export", In("plain.jsonl"), "--table", "other");
        await Done("import", In("all.jsonl"), "--table", "aab", "--into", "one");
        Assert.Equal([""], await Exported("one"));
    }

    [Fact]
    public async Task The_folder_of_an_export_to_S3_is_imported_only_if_it_is_complete()
    {
        var folder = Directory.CreateDirectory(In("s3/data")).Parent!.FullName;
        Write("s3/manifest-summary.json", """{"tableArn":"arn:aws:dynamodb:eu-west-1:1:table/from-s3","itemCount":2}""");
        await Part("a", Line(Item(1)));
        await Part("b", "");
        await Refused("counts 2 items, and the files have 1", "import", folder, "--partition-key", "id:S");
        await Part("c", "{");
        await Refused("c.json.gz, line 1: ", "import", folder, "--partition-key", "id:S");
        await Part("c", Line(Item(2)));
        await Done("import", folder, "--partition-key", "id:S");
        Assert.Equal([Line(Item(1)), Line(Item(2))], await Exported("from-s3"));

        Task Part(string name, string text) =>
            File.WriteAllBytesAsync(In($"s3/data/{name}.json.gz"), TableFilesSpec.Gzip(Encoding.UTF8.GetBytes(text)));
    }

    [Fact]
    public async Task An_interrupted_export_and_import_continue_at_their_saved_positions()
    {
        var lines = Enumerable.Range(0, 1_100).Select(number => Line(Item(number))).ToArray();
        await Done("import", Write("in.jsonl", lines), "--table", "long", "--partition-key", "id:S");
        var access = ClusterAccess.Named($"127.0.0.1:{_node.HttpPort}", isTls: false, LocalCluster.ClusterDirectory.At(_folder));
        using var cluster = new TableClient(await FailoverClient.Open(access, TimeSpan.Zero, default), default);
        JsonElement[] tables = [await cluster.Describe("long")];
        using (var first = Open())
            await Assert.ThrowsAsync<IOException>(() => Export(new FailsAtSecondPage(first)));
        using (var second = Open())
        {
            Assert.Equal(1_000, second.Start.Keys);
            await Export(second);
        }

        await using var file = File.OpenRead(In("out.jsonl.gz"));
        var plan = new TableImportPlan(
            new TableInput(file), new TableImportOptions([]) { Into = "resumed" },
            (name, definition) => TargetTable.Resolve(cluster, name, exists: false, definition));
        using var progress = new ProgressLine();
        Assert.Empty((await plan.Check(progress, _ => { }, default)).Mistakes);
        Assert.Equal((1_100, 0), (plan.Items, plan.Repeated));
        var id = (await cluster.Create("resumed", tables[0], isDryRun: false)).Text("TableId");
        using var folder = WorkFolder.OfImport("job");
        await new TableImportRun(plan, cluster, folder, keepsExisting: false)
            .Run(new TableImportPosition(WorkFolder.Fingerprint(new List<string> { id }), 1_000, 90), null, progress, default);
        Assert.Equal(
            plan.Entries().Skip(1_090).Select(entry => Line($"{entry.Item}")).Order(StringComparer.Ordinal),
            await Exported("resumed"));

        ExportFile Open() =>
            new(In("out.jsonl.gz"), "job", new RowWriter(RowFormat.Jsonl, false, false), ResumeMode.Resume, overwrites: false);

        async Task Export(IExportOutput output)
        {
            using var line = new ProgressLine();
            await new TableExport(cluster, tables, output) { IsCompressed = true }.Run(rate: null, line, default);
        }
    }

    [Fact]
    public async Task A_model_creates_its_tables_and_other_files_fill_them_with_the_types_of_their_keys()
    {
        var model = Write("model.json", """
            {"ModelName":"Farm","DataModel":[
            {"TableName":"trees","KeyAttributes":{"PartitionKey":{"AttributeName":"id","AttributeType":"S"}},
             "GlobalSecondaryIndexes":[{"IndexName":"by-n","Projection":{"ProjectionType":"INCLUDE","NonKeyAttributes":["a"]},
              "KeyAttributes":{"PartitionKey":{"AttributeName":"n","AttributeType":"N"},
               "SortKey":{"AttributeName":"id","AttributeType":"S"}}}],
             "TableData":[{"id":{"S":"1"},"n":{"N":"1"}}],"BillingMode":"PROVISIONED",
             "ProvisionedCapacitySettings":{"ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5}}},
            {"TableName":"seeds","KeyAttributes":{"PartitionKey":{"AttributeName":"id","AttributeType":"B"}}}]}
            """);
        Assert.EndsWith("created: trees, seeds\n", await Done("import", model), StringComparison.Ordinal);
        Assert.Equal("by-n", (await Find("trees"))!.Indexes.Single().Name);

        var batch = Write("batch.json", """
            {"trees":[{"PutRequest":{"Item":{"id":{"S":"2"},"n":{"N":"2"}}}}],"seeds":[{"PutRequest":{"Item":{"id":"AP8="}}}]}
            """);
        await Done("import", batch);
        await Done(
            "import", Write("rows.txt", "3:x:3"), "--table", "trees", "--format", "csv", "--separator", ":",
            "--header", "id,note,n", "--ignore-column", "note");
        var plain = Write("plain.json", "{", """ "id":4,"n":4""", "}");
        await Refused("Type mismatch for key id", "import", plain, "--table", "trees");
        await Refused("is not NAME:TYPE", "import", plain, "--table", "trees", "--attribute-type", "id:1");
        await Done("import", plain, "--table", "trees", "--attribute-type", "id:S");
        Directory.CreateDirectory(In("pages"));
        Write("pages/results.csv", "id,n", "5,5");
        await Done("import", In("pages"), "--table", "trees");

        Assert.Equal(Enumerable.Range(1, 5).Select(Item).Select(Line), await Exported("trees"));
        Assert.Equal([Line("""{"id":{"B":"AP8="}}""")], await Exported("seeds"));
    }

    private static string Item(int number) => $$$"""{"id":{"S":"{{{number}}}"},"n":{"N":"{{{number}}}"}}""";

    private static string Line(string item) => $$"""{"Item":{{item}}}""";

    private Task<TableDefinition?> Find(string table) => _node.Node.OpenTables(waitsForIndexes: false).FindTable(table);

    private string In(string name) => Path.Combine(_folder, name);

    private string Write(string name, params string[] lines)
    {
        File.WriteAllLines(In(name), lines);
        return In(name);
    }

    private async Task<IEnumerable<string>> Exported(string table)
    {
        await Done("export", In("plain.jsonl"), "--table", table, "--plain", "--overwrite");
        return (await File.ReadAllLinesAsync(In("plain.jsonl"))).Order(StringComparer.Ordinal);
    }

    private Task<(int Code, string Output, string Errors)> Kv(params string[] arguments) =>
        JsonOutputSpec.Kv([.. arguments, "--node", $"127.0.0.1:{_node.HttpPort}"]);

    private async Task<string> Done(params string[] arguments)
    {
        var (code, output, errors) = await Kv(arguments);
        Assert.True(code == ExitCode.Done, errors);
        return output;
    }

    private async Task Refused(string words, params string[] arguments)
    {
        var (code, _, errors) = await Kv(arguments);
        Assert.True(code is ExitCode.Failed or ExitCode.Usage && errors.Contains(words, StringComparison.Ordinal), errors);
    }

    /// <summary>Saves the position after the first page, and fails after it has written the second.</summary>
    private sealed class FailsAtSecondPage(ExportFile file) : IExportOutput
    {
        public ExportPosition Start => file.Start;

        public void Write(FileRow row) => file.Write(row);

        public void WriteBytes(ReadOnlySpan<byte> bytes) => file.WriteBytes(bytes);

        public void Reach(ExportPosition place) =>
            file.Save(place.Rows == 1 ? place : throw new IOException("The disk is full."));

        public void Finish(ExportPosition end) => file.Finish(end);

        public void Dispose() => file.Dispose();
    }
}
