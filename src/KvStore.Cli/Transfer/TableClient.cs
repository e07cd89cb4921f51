using System.Text.Json;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Cli.Transfer.Tables;

/// <summary>
/// Uses a cluster's DynamoDB tables through the HTTP API, which is open even if the DynamoDB port is not. A request that does not
/// succeed in time throws a <see cref="TransferAbortedException"/>. Thread-safe.
/// </summary>
internal sealed class TableClient(FailoverClient nodes, CancellationToken cancelled) : IDisposable
{
    public string Cluster => nodes.Status.Text("cluster");

    public static async Task<TableClient> Open(VerbContext context, TimeSpan timeout) =>
        new(await FailoverClient.Open(context.Cluster, timeout, context.Cancelled), context.Cancelled);

    /// <summary>Returns the first clause of a request's error. The rest is not true of a whole export or import.</summary>
    public static string ReasonOf(CliException problem) => problem.Message.Split([". ", "; "], StringSplitOptions.None)[0];

    /// <summary>Returns the names of the tables that the account may read, in order.</summary>
    public async Task<List<string>> List()
    {
        var names = new List<string>();
        var after = "";
        do
        {
            var page = await Send(HttpMethod.Get, $"?after={after}");
            names.AddRange(page.Items("tables").Select(name => name.GetString()!));
            after = page.Text("next");
        }
        while (after.Length > 0);
        return names;
    }

    public async Task<JsonElement> Describe(string table) => (await Send(HttpMethod.Get, PathOf(table))).GetProperty("table");

    /// <summary>Creates a table unless it exists, and returns its description.</summary>
    public Task<JsonElement> Create(string table, JsonElement definition, bool isDryRun) =>
        Put(table, definition, isDryRun ? "?dry_run=true" : "");

    /// <summary>Like <see cref="Create"/>. From cluster version 7, the table is CREATING until <see cref="Activate"/>.</summary>
    public Task<JsonElement> CreateForImport(string table, JsonElement definition) =>
        Put(table, definition, Version7.HidesUnfinishedTables(nodes.Status.Number("level")) ? "?creating=true" : "");

    public Task Activate(string table) =>
        Send(HttpMethod.Post, $"{PathOf(table)}/items?activate=true", """{"items":[]}"""u8.ToArray());

    /// <summary>Reads a page with a consistent read. <c>Next</c> is empty after the last page.</summary>
    public async Task<(List<JsonElement> Items, string Next)> Scan(string table, string after, int limit)
    {
        var page = await Send(HttpMethod.Get, $"{PathOf(table)}/items?consistent=true&limit={limit}&after={after}");
        return ([.. page.Items("items")], page.Text("next"));
    }

    /// <summary>Puts items, given as JSON, and returns how many were kept instead, and how many of those were equal.</summary>
    public async Task<(int Kept, int Equal)> Write(
        TargetTable table, IEnumerable<string> items, bool keepsExisting, bool isCreating)
    {
        var path = $"{PathOf(table.Name)}/items?keep_existing={keepsExisting}&allow_unindexed={table.Unindexed > 0}"
            + (isCreating ? "&creating=true" : "");
        var body = System.Text.Encoding.UTF8.GetBytes($"{{\"items\":[{string.Join(',', items)}]}}");
        var reply = await Send(HttpMethod.Post, path, body);
        return (reply.Number("kept"), reply.Number("kept_equal"));
    }

    public void Dispose() => nodes.Dispose();

    private static string PathOf(string table) => $"/{Uri.EscapeDataString(table)}";

    private async Task<JsonElement> Put(string table, JsonElement definition, string query)
    {
        var body = System.Text.Encoding.UTF8.GetBytes(definition.GetRawText());
        return (await Send(HttpMethod.Put, PathOf(table) + query, body)).GetProperty("table");
    }

    private async Task<JsonElement> Send(HttpMethod method, string path, byte[]? body = null)
    {
        try
        {
            return await nodes.Insist(
                node => node.Send(method, $"/v1/tables{path}", body is null ? null : new ByteArrayContent(body), cancelled),
                cancelled);
        }
        catch (CliException problem) when (problem.ExitCode != ExitCode.Failed)
        {
            throw new TransferAbortedException(ReasonOf(problem));
        }
    }
}
