using System.Text.Json;
using KvStore.Cli.Nodes;
using KvStore.Core.RollingUpgrade;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Tables;
using KvStore.Transfer;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer;

/// <summary>Uses a cluster's tables through the HTTP API, which is open even if the DynamoDB port is not. Thread-safe.</summary>
internal sealed class TableClient(FailoverClient nodes, CancellationToken cancelled) : ITableStore, IDisposable
{
    public string Cluster => nodes.Status.Cluster;

    public static async Task<TableClient> Open(VerbContext context, TimeSpan timeout) =>
        new(await FailoverClient.Open(context.Cluster, timeout, context.Cancelled), context.Cancelled);

    /// <summary>Returns the first clause of a request's error. The rest is not true of a whole export or import.</summary>
    public static string ReasonOf(Exception problem) => problem.Message.Split([". ", "; "], StringSplitOptions.None)[0];

    /// <summary>Returns the names of the tables that the account may read, in order.</summary>
    public async Task<List<string>> List()
    {
        var names = new List<string>();
        var after = "";
        do
        {
            var page = await Send<TableNamesResponse>(HttpMethod.Get, $"?after={after}");
            names.AddRange(page.Tables);
            after = page.Next ?? "";
        }
        while (after.Length > 0);
        return names;
    }

    public async Task<JsonElement> Describe(string table) => (await Send<TableResponse>(HttpMethod.Get, PathOf(table))).Table;

    public Task<JsonElement> Create(string table, JsonElement definition, bool isDryRun) =>
        Put(table, definition, isDryRun ? "?dry_run=true" : "");

    public Task<JsonElement> CreateForImport(string table, JsonElement definition) =>
        Put(table, definition, Version7.HidesUnfinishedTables(nodes.Status.Level) ? "?creating=true" : "");

    public Task Activate(string table) =>
        Send<TableWriteResponse>(HttpMethod.Post, $"{PathOf(table)}/items?activate=true", TableWriteRequest.Encode([]));

    public async Task<(List<JsonElement> Items, string Next)> Scan(string table, string after, int limit)
    {
        var path = $"{PathOf(table)}/items?consistent=true&limit={limit}&after={after}";
        var page = await Send<TableItemsResponse<JsonElement>>(HttpMethod.Get, path);
        return ([.. page.Items], page.Next ?? "");
    }

    public async Task<(int Kept, int Equal)> Write(
        TargetTable table, IEnumerable<string> items, bool keepsExisting, bool isCreating)
    {
        var path = $"{PathOf(table.Name)}/items?keep_existing={keepsExisting}&allow_unindexed={table.Unindexed > 0}"
            + (isCreating ? "&creating=true" : "");
        var reply = await Send<TableWriteResponse>(HttpMethod.Post, path, TableWriteRequest.Encode(items));
        return (reply.Kept, reply.KeptEqual ?? 0);
    }

    public void Dispose() => nodes.Dispose();

    private static string PathOf(string table) => $"/{Uri.EscapeDataString(table)}";

    private async Task<JsonElement> Put(string table, JsonElement definition, string query)
    {
        var body = System.Text.Encoding.UTF8.GetBytes(definition.GetRawText());
        return (await Send<TableCreationResponse>(HttpMethod.Put, PathOf(table) + query, body)).Table;
    }

    private async Task<T> Send<T>(HttpMethod method, string path, byte[]? body = null)
        where T : ApiResponse
    {
        try
        {
            return await nodes.Insist(
                node => node.Send<T>(method, $"/v1/tables{path}", body is null ? null : new ByteArrayContent(body), cancelled),
                cancelled);
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.Failed)
        {
            throw new TransferException(TransferFailure.Refused, problem.Message);
        }
        catch (CliException problem)
        {
            throw new TransferAbortedException(ReasonOf(problem));
        }
    }
}
