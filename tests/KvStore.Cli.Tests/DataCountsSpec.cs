using System.Globalization;
using Akka.Actor;
using KvStore.Cli.Accounts;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Cli;

/// <summary>The commands that show or destroy data account for every kind of it.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class DataCountsSpec : IAsyncLifetime
{
    private const string State = "XDG_STATE_HOME";

    private readonly AccountCommandsSpec.OpenNode _node = new();
    private readonly string? _state = Environment.GetEnvironmentVariable(State);

    public async Task InitializeAsync()
    {
        Environment.SetEnvironmentVariable(State, _node.Folder);
        await _node.InitializeAsync();
        await Kv("bucket", "create", "journal", "--policy", "strong");
        await File.WriteAllLinesAsync(In("keys.csv"), ["key,value", "a,1", "b,2"]);
        await File.WriteAllLinesAsync(In("items.jsonl"), "xyz".Select(id => $$$$"""{"Item":{"id":{"S":"{{{{id}}}}"}}}"""));
        await Kv("import", In("keys.csv"), "--into", "journal");
        await Kv("import", In("items.jsonl"), "--table", "things", "--partition-key", "id:S");

        var slice = new BucketKey(BucketName.Create("journal"), JournalKeys.Slice(0));
        var events = Enumerable.Range(1, 123).Select(number => new JournalEvent(number, [], new byte[100]));
        var append = new AppendEvents(slice, IndexesAll: true, [new JournalWrite(Key.Of("a"), new(1, 1), 1, 123, [.. events])]);
        var done = await _node.Node.Coordinator.Ask<ClientProtocol.CommandDone>(new InternalCommand(
            new ClientProtocol.RunCommand(new RequestId(1, 1), slice, append.Encode(), TimeSpan.FromSeconds(30))));
        Assert.Equal(RequestResult.Done, done.Result);
    }

    public Task DisposeAsync()
    {
        Environment.SetEnvironmentVariable(State, _state);
        return _node.DisposeAsync();
    }

    [Fact]
    public async Task Status_lists_backups_and_metrics_show_strong_keys_items_and_events()
    {
        await HangGuard.Until(() => _node.Node.Disk.Rows is { Keys: 2, Items: 3, Events: 123 }, "the last batches are applied");
        foreach (var command in (string[])["status", "stats"])
            Assert.Equal(["2", "3", "123"], Cells(await Kv(command), "127.", "keys", "items", "events"));
        var metrics = await _node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        foreach (var (name, count) in ((string, int)[])[("keys", 2), ("items", 3), ("events", 123)])
            Assert.Matches($@"kv_storage_{name}{{.*}} {count}\b", metrics);
        Assert.Contains(
            "\"keys\":128,", await _node.Http.GetStringAsync(new Uri("/page/api/report", UriKind.Relative)),
            StringComparison.Ordinal);

        var list = await CountedBuckets();
        Assert.InRange(long.Parse(Cells(list, "journal", "bytes")[0], CultureInfo.InvariantCulture), 12_300, 13_000);
        foreach (var output in (string[])[list, await Kv("backup", In("backups"))])
        {
            Assert.Equal(["2", "0", "123"], Cells(output, "journal", "keys", "items", "events"));
            Assert.Equal(["0", "3", "0"], Cells(output, "kv.tables", "keys", "items", "events"));
        }
        Assert.Equal(["2", "3", "123"], Cells(await Kv("backup", In("backups"), "--list"), "2", "keys", "items", "events"));

        await Kv("bucket", "drop", "journal");
        await HangGuard.Until(() => _node.Node.Disk.Rows is { Keys: 0, Items: 3, Events: 0 }, "the bucket is swept");
    }

    [Fact]
    public async Task On_a_terminal_a_command_that_destroys_data_says_how_much_and_asks()
    {
        var before = await CountedBuckets();
        await Kv("backup", In("backups"));
        await Typing("no", ExitCode.Failed, "bucket journal: 2 keys, 123 events (12.", "bucket", "empty", "journal");
        await Typing("", ExitCode.Failed, "bucket journal: 2 keys, 123 events (12.", "bucket", "drop", "journal");
        await Typing("no", ExitCode.Failed, "up to 2 existing keys", "import", In("keys.csv"), "--into", "journal");
        await Typing("no", ExitCode.Failed, "up to 3 existing items", "import", In("items.jsonl"), "--table", "things");
        await Typing("", ExitCode.Done, "", "import", In("keys.csv"), "--into", "journal", "--keep-existing");
        Assert.Equal(before, await CountedBuckets());

        await Typing("yes", ExitCode.Done, "123 events", "bucket", "empty", "journal");
        Assert.Equal(["0", "0"], Cells(await CountedBuckets(), "journal", "keys", "events"));
        await Typing("", ExitCode.Done, "", "bucket", "drop", "journal", "--yes");

        await Typing("no", ExitCode.Done, ": 2 keys, 3 items, 123 events", "backup", In("backups"), "--keep", "1");
        await Typing("yes", ExitCode.Done, "removes 2 backups", "backup", In("backups"), "--keep", "1");
        Assert.Equal(2, (await Kv("backup", In("backups"), "--list")).Count(letter => letter == '\n'));
        Assert.Contains("not counted", new BucketContents(1, null, null, null, 55).Describe(), StringComparison.Ordinal);
    }

    private static string[] Cells(string output, string row, params string[] columns)
    {
        var lines = output.Split('\n').Select(line => line.Split('\t')).SkipWhile(line => !line.Contains("keys")).ToList();
        var cells = lines.First(line => line[0].StartsWith(row, StringComparison.Ordinal));
        return Array.ConvertAll(columns, column => cells[Array.IndexOf(lines[0], column)]);
    }

    private string In(string name) => Path.Combine(_node.Folder, name);

    /// <summary>The first count elects the leaders of all partitions, for which the list does not wait.</summary>
    private async Task<string> CountedBuckets()
    {
        var list = "";
        await HangGuard.Until(
            async () => !(list = await Kv("bucket", "list")).Contains("\t\t\t\tyes\t\n", StringComparison.Ordinal),
            "all are counted");
        return list;
    }

    private Task<(int Code, string Output, string Errors)> Run(string[] arguments) =>
        JsonOutputSpec.Kv([.. arguments, "--node", $"127.0.0.1:{_node.HttpPort}"]);

    private async Task<string> Kv(params string[] arguments)
    {
        var (code, output, errors) = await Run(arguments);
        Assert.True(code == ExitCode.Done, errors);
        return output;
    }

    private async Task Typing(string typed, int expectedCode, string question, params string[] arguments)
    {
        var original = Console.In;
        using var input = new StringReader(typed);
        Console.SetIn(input);
        Confirmation.IsAtTerminal = true;
        try
        {
            var (code, _, errors) = await Run(arguments);
            Assert.True(code == expectedCode && errors.Contains(question, StringComparison.Ordinal), $"{code}: {errors}");
        }
        finally
        {
            Confirmation.IsAtTerminal = false;
            Console.SetIn(original);
        }
    }
}
