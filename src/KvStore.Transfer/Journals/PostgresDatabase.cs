using Npgsql;

namespace KvStore.Transfer.Journals;

/// <summary>One transaction on a journal's tables in PostgreSQL. Disposal rolls it back. Not thread-safe.</summary>
internal sealed class PostgresDatabase : IDisposable
{
    private const int FetchRows = 8192;

    private readonly CancellationToken _cancelled;
    private readonly string _schema;
    private int _cursors;

    public PostgresDatabase(
        string connectionString, string? schema, SqlMapping mapping, bool isReadOnly, CancellationToken cancelled)
    {
        Connection = new NpgsqlConnection(Settings(connectionString));
        Mapping = mapping;
        _cancelled = cancelled;
        try
        {
            Connection.Open();
            Execute(isReadOnly ? "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY" : "BEGIN ISOLATION LEVEL READ COMMITTED");
            // Without row security, a policy that would hide rows causes an error.
            Execute("SET LOCAL row_security = off; SET LOCAL statement_timeout = 0; SET LOCAL jit = off");
            Execute("SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL cursor_tuple_fraction = 1");
            _schema = schema ?? Execute("SELECT current_schema()::text") as string ?? "public";
            var columns = Query("""
                SELECT relname::text, attname::text FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
                JOIN pg_namespace n ON n.oid = relnamespace
                WHERE nspname = $1 AND relkind IN ('r', 'p', 'v', 'f') AND attnum > 0 AND NOT attisdropped
                """, _schema).ToLookup(row => row.GetString(0), row => row.GetString(1));
            if (columns.Count == 0)
                throw new TransferAbortedException(
                    $"Schema '{_schema}' has no tables. Check --schema, or let Akka.Persistence.Sql create them first.");
            Schema = mapping.Find([.. columns.Select(table => table.Key)], (_, name) => [.. columns[name]]);
        }
        catch
        {
            Connection.Dispose();
            throw;
        }
    }

    public NpgsqlConnection Connection { get; }

    public SqlMapping Mapping { get; }

    public SqlSchema Schema { get; }

    public static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public string NameOf(FoundTable table) => $"{Quoted(_schema)}.{Quoted(table.Name)}";

    /// <summary>Returns a subquery that has all columns of a table under their default names.</summary>
    public string View(FoundTable table)
    {
        var columns = table.Table.Columns.Select(
            known => $"{(table.Columns.TryGetValue(known[0], out var name) ? Quoted(name) : "NULL::text")} AS {known[0]}");
        return $"(SELECT {string.Join(", ", columns)} FROM {NameOf(table)})";
    }

    /// <summary>Returns the first value of the result.</summary>
    public object? Execute(string sql, params object[] arguments)
    {
        using var command = new NpgsqlCommand(sql, Connection);
        foreach (var argument in arguments) command.Parameters.Add(new NpgsqlParameter { Value = argument });
        _cancelled.ThrowIfCancellationRequested();
        using (_cancelled.Register(command.Cancel)) return command.ExecuteScalar();
    }

    /// <summary>Returns the reader at each row. A cursor bounds the rows to skip if the caller stops early.</summary>
    public IEnumerable<NpgsqlDataReader> Query(string sql, params object[] arguments)
    {
        var cursor = $"rows_{++_cursors}";
        Execute($"DECLARE {cursor} NO SCROLL CURSOR FOR {sql}", arguments);
        using (var fetch = new NpgsqlCommand($"FETCH {FetchRows} FROM {cursor}", Connection))
        using (_cancelled.Register(fetch.Cancel))
        {
            for (var rows = FetchRows; rows == FetchRows;)
            {
                _cancelled.ThrowIfCancellationRequested();
                using var reader = fetch.ExecuteReader();
                for (rows = 0; reader.Read(); rows++) yield return reader;
            }
        }
        Execute($"CLOSE {cursor}");
    }

    public void Dispose() => Connection.Dispose();

    private static string Settings(string text)
    {
        try
        {
            var settings = new NpgsqlConnectionStringBuilder(text)
            {
                Pooling = false, CommandTimeout = 0, TcpKeepAlive = true, ReadBufferSize = 128 << 10,
            };
            if (settings.Host is { Length: > 0 }) return settings.ConnectionString;
        }
        catch (Exception problem) when (problem is ArgumentException or KeyNotFoundException or FormatException)
        {
            // The message may repeat the password.
        }
        throw new TransferException(
            TransferFailure.WrongUsage,
                "--postgres needs a connection string such as Host=db;Database=app;Username=app. Nothing was done.");
    }
}
