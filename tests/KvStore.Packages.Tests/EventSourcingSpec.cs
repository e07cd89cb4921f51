using System.Text.Json;
using System.Text.RegularExpressions;
using KvStore.TestSupport.InProcess;
using KvStore.TestSupport.Processes;
using Npgsql;

namespace KvStore.Packages;

/// <summary>
/// Follows the manual with the installed tool and the program of KvStore.Client.Hosting's readme, on the portable code paths.
/// </summary>
[Collection(PackedPackages.Collection)]
public sealed class EventSourcingSpec(PackedPackages packages)
{
    /// <summary>The default tables of Akka.Persistence.Sql. SqlMigrationSpec runs that plugin itself.</summary>
    private const string SqlTables = """
        CREATE TABLE journal (
            ordering bigserial PRIMARY KEY, deleted boolean, persistence_id text, sequence_number bigint, created bigint,
            message bytea, identifier int, manifest text, writer_uuid text);
        CREATE TABLE tags (ordering_id bigint, tag text, persistence_id text, sequence_nr bigint);
        CREATE TABLE snapshot (
            persistence_id text, sequence_number bigint, created bigint, snapshot bytea, serializer_id int, manifest text)
        """;

    private readonly string _folder = packages.FreshUser.NewFolder("shop");

    [Fact]
    public async Task An_application_without_AspNetCore_projects_its_events_which_are_inspected_moved_and_erased()
    {
        await Does("dotnet tool install KvStore.Tool --tool-path tools");
        await Build();
        try
        {
            var started = await Does($"kv up --nodes 1 --detach --port-offset {Readme.PortOffset}");
            await Sells("sold 5");
            await Does("kv down && kv up --detach");
            await Sells("sold 10");
            await Inspect();
            await InspectInConsoleAndWebUi(Regex.Match(started, @"http://127\.0\.0\.1:\d+").Value);
            await MoveThroughFiles();
            await Sells("sold 15", "after 2");
            await MoveThroughPostgres();
            // The manual's earlier result, and only the one new event.
            await Sells("sold 105", "after 3");

            foreach (var command in Steps("kv journal purge")) await Does(command);
            Assert.DoesNotContain("till-1", await Does("kv journal ids"), StringComparison.Ordinal);
            await Sells("sold 5", "rebuild");
        }
        finally
        {
            await Does("kv down || true");
        }
    }

    /// <summary>Returns a block of the manual's commands, with this application's names.</summary>
    private static string[] Steps(string one) => Readme.BlockOf("docs/operations/journals.md", one)
        .Replace("account-", "till-", StringComparison.Ordinal).Replace("deposit", "sale", StringComparison.Ordinal)
        .Replace("--follow", "--follow --count 2", StringComparison.Ordinal)
        .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task Build()
    {
        var program = Readme.Program("KvStore.Client.Hosting").Replace(
            "{ Tag =", """{ StartAfter = args is ["after", var n] ? long.Parse(n) : 0, Tag =""", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_folder, "shop.cs"), program);
        await Does("dotnet build shop.cs -o out");
        Assert.DoesNotContain("AspNetCore", await Does("cat out/shop.*.json"), StringComparison.Ordinal);
        using var dependencies = JsonDocument.Parse(await Does("cat out/shop.deps.json"));
        Assert.All(
            dependencies.RootElement.GetProperty("libraries").EnumerateObject(),
            library => Assert.Matches(@"/[\d.]+$", library.Name));
    }

    private async Task Inspect()
    {
        foreach (var command in Steps("kv journal list"))
        {
            var expected = command.Split(' ')[2] switch
            {
                "list" => "journal",
                "ids" => "till-1",
                "tags" => "sale",
                "snapshots" => "",
                _ => "apple",
            };
            Assert.Contains(expected, await Does(command), StringComparison.Ordinal);
        }
        Assert.Equal(2, await ProjectedOffset());
    }

    private async Task<long> ProjectedOffset()
    {
        using var position = JsonDocument.Parse(await Does("kv get '$projection/position' --bucket projection-sales"));
        return position.RootElement.GetProperty("offset").GetInt64();
    }

    /// <summary>JournalToolsSpec runs the view in a browser. Here, the package must have it and its data.</summary>
    private async Task InspectInConsoleAndWebUi(string site)
    {
        Assert.Contains("till-1", await Does("kv console journal ids"), StringComparison.Ordinal);
        Assert.Matches("till-1 #2 .*apple", await Does("kv console journal events -t sale"));
        Assert.Contains("main.js", await Get("page/"), StringComparison.Ordinal);
        Assert.Contains("/v1/journals", await Get("page/journals.js"), StringComparison.Ordinal);
        Assert.Contains("apple", await Get("v1/journals/journal/events?id=till-1"), StringComparison.Ordinal);

        Task<string> Get(string path) => Does($"curl -fsS --compressed --noproxy '*' '{site}/{path}'");
    }

    private async Task MoveThroughFiles()
    {
        var events = await Does("kv journal events till-1");
        Assert.Contains("is SQL offset 2", await Does("kv journal export --files sql --offset sale=2"), StringComparison.Ordinal);
        await Does("kv bucket drop journal && kv bucket drop projection-sales");
        await Does("kv journal import --files sql && kv journal import --files sql --finish");
        // An import renumbers the events, so the projection begins anew, with its earlier result.
        await Does("kv bucket create projection-sales --policy strong && kv put total 10 --bucket projection-sales");
        Assert.Equal(events, await Does("kv journal events till-1"));
    }

    private async Task MoveThroughPostgres()
    {
        using var server = new PostgresServer(FreePorts.Next());
        await using var database = NpgsqlDataSource.Create(server.ConnectionString);
        await using (var create = database.CreateCommand(SqlTables)) await create.ExecuteNonQueryAsync();
        var page = await File.ReadAllLinesAsync(Path.Combine(FreshUser.Repository, "docs/clients/sql-migration.md"));
        var events = await Does("kv journal events till-1");
        var offset = await ProjectedOffset();

        Assert.Contains("is SQL offset 3", await Does(Step("kv journal export")), StringComparison.Ordinal);
        await Does("kv bucket drop journal && kv bucket drop projection-sales");
        await Does($"{Step("kv journal import")} && {Step("kv journal import")} --finish");
        await Does($"{Step("kv bucket create")} && {Step("kv put")}");
        Assert.Equal(events, await Does("kv journal events till-1"));

        string Step(string start) => Regex.Replace(
            page.Single(line => line.TrimStart().StartsWith(start, StringComparison.Ordinal)), "Host=[^\"]*",
            server.ConnectionString).Replace("deposit=1920", $"sale={offset}", StringComparison.Ordinal);
    }

    private async Task Sells(string total, string argument = "") =>
        Assert.Contains(total, (await Does($"dotnet out/shop.dll {argument}")).Split('\n'));

    private Task<string> Does(string line) =>
        packages.FreshUser.Does(_folder, $"export KV_PORTABLE=1 PATH=\"$PWD/tools:$PATH\"; {line}");
}
