using System.CommandLine;
using System.Net.Sockets;
using KvStore.Cli.Journals;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Transfer;
using KvStore.Transfer.Journals;
using Npgsql;

namespace KvStore.Cli.Transfer;

/// <summary>The options that kv journal import and kv journal export share.</summary>
internal sealed class SqlJournalOptions
{
    private readonly Option<string?> _postgres = new("--postgres")
    {
        Description = "the connection string of a PostgreSQL database. PGPASSWORD can hold the password",
    };
    private readonly Option<string?> _files = new("--files") { Description = "a folder with a CSV file for each table" };
    private readonly Option<string?> _schema = new("--schema") { Description = "the tables' schema (default: the current one)" };
    private readonly Option<string[]> _map = new("--map")
    {
        Description = "TABLE=NAME or TABLE.COLUMN=NAME, for a custom name. Without NAME, it is not used. Can be repeated",
    };
    private readonly Option<string> _separator = new("--tag-separator")
    {
        Description = "the plugin's tag-separator",
        DefaultValueFactory = _ => ";",
    };
    private readonly Option<string> _bucket = JournalCommands.BucketOption();
    private readonly Option<int> _timeout = new("--timeout")
    {
        Description = "the seconds for which a failed request to the cluster is repeated",
        DefaultValueFactory = _ => 60,
    };

    public Symbol[] All => [_postgres, _files, _bucket, _schema, _map, _separator, _timeout];

    /// <summary>Returns the reason as a sentence, or null for an unexpected exception.</summary>
    public static string? ReasonOf(Exception problem) => problem switch
    {
        NpgsqlException or SocketException or InvalidCastException { Source: "Npgsql" } =>
            $"PostgreSQL: {problem.Message.ReplaceLineEndings(" ").TrimEnd('.')}.",
        KvException => $"{problem.Message.Split(". ")[0].TrimEnd('.')}.",
        _ => TransferAbortedException.ReasonOf(problem),
    };

    public static Action<string, long> ProgressOn(ProgressLine line, CancellationToken cancelled) => (step, count) =>
    {
        cancelled.ThrowIfCancellationRequested();
        if (line.IsDue) line.Show($"{step}: {count:N0}");
    };

    /// <summary>Checks the options. The folder is null for PostgreSQL.</summary>
    public (string? Folder, SqlMapping Mapping) Read(ParseResult parsed, Option[] forFiles, Option[] forPostgres)
    {
        var folder = parsed.GetValue(_files) is { } path ? Path.GetFullPath(BulkOptions.FileOf(path)) : null;
        if ((folder is null) == (parsed.GetValue(_postgres) is null)) throw BulkOptions.Wrong("Give --postgres or --files.");
        Option[] others = folder is null ? forFiles : [_schema, .. forPostgres];
        if (Array.Find(others, option => parsed.GetResult(option) is { Implicit: false }) is { } misplaced)
            throw BulkOptions.Wrong($"{misplaced.Name} needs {(folder is null ? "--files" : "--postgres")}.");
        if (parsed.GetValue(_timeout) < 1 || parsed.GetValue(_separator) is not { Length: > 0 } separator)
            throw BulkOptions.Wrong("--timeout must be at least 1, and --tag-separator cannot be empty.");
        var names = new Dictionary<string, string>();
        foreach (var pair in parsed.GetValue(_map) ?? [])
        {
            if (pair.Split('=', 2) is not [var key, var name] || !SqlMapping.Keys.Contains(key))
                throw BulkOptions.Wrong($"--map needs KEY=NAME, with one of these keys: {string.Join(", ", SqlMapping.Keys)}.");
            names[key] = name.Length > 0 || SqlMapping.MayBeUnused(key) ? name : throw BulkOptions.Wrong($"{key} needs a name.");
        }
        return (folder, new SqlMapping(names, separator));
    }

    public PostgresDatabase Database(VerbContext context, SqlMapping mapping, bool isReadOnly) =>
        new(context.Parsed.GetValue(_postgres)!, context.Parsed.GetValue(_schema), mapping, isReadOnly, context.Cancelled);

    public ClusterJournal Journal(VerbContext context, KvClient client) => new(
        client, BulkOptions.BucketOf(context.Parsed.GetValue(_bucket)!), TimeSpan.FromSeconds(context.Parsed.GetValue(_timeout)),
        context.Cancelled);
}
