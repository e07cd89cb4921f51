using Npgsql;
using NpgsqlTypes;

namespace KvStore.Transfer.Journals;

/// <summary>Fills the tables that Akka.Persistence.Sql has created, in one transaction of a database that it owns.</summary>
internal sealed class PostgresTarget(PostgresDatabase database, bool replaces) : ISqlTarget
{
    private NpgsqlBinaryImporter? _copy;

    public SqlSchema Schema => database.Schema;

    public void Prepare()
    {
        var names = string.Join(", ", Schema.Tables.Select(database.NameOf));
        database.Execute($"SET LOCAL lock_timeout = '30s'; LOCK {names} IN EXCLUSIVE MODE");
        if (replaces) database.Execute($"TRUNCATE {names}");
        else if (Schema.Tables.FirstOrDefault(HasRows) is { } used)
            throw new TransferAbortedException($"Table '{used.Name}' has rows. --replace deletes all rows of {Schema.Names}.");
    }

    public void Begin(FoundTable table)
    {
        var columns = string.Join(", ", table.Columns.Values.Select(PostgresDatabase.Quoted));
        _copy = database.Connection.BeginBinaryImport($"COPY {database.NameOf(table)} ({columns}) FROM STDIN (FORMAT BINARY)");
    }

    public void Write(IEnumerable<object?> row)
    {
        _copy!.StartRow();
        foreach (var value in row)
        {
            switch (value)
            {
                case long number: _copy.Write(number, NpgsqlDbType.Bigint); break;
                case int number: _copy.Write(number, NpgsqlDbType.Integer); break;
                case bool flag: _copy.Write(flag, NpgsqlDbType.Boolean); break;
                case string text: _copy.Write(text, NpgsqlDbType.Text); break;
                case ReadOnlyMemory<byte> bytes: _copy.Write(bytes, NpgsqlDbType.Bytea); break;
                case DateTime time: _copy.Write(time.Ticks, NpgsqlDbType.Bigint); break;
                default: _copy.WriteNull(); break;
            }
        }
    }

    public void End()
    {
        _copy!.Complete();
        _copy.Dispose();
        _copy = null;
    }

    /// <summary>The sequence is only raised, because a rollback does not restore it.</summary>
    public void Commit(long lastOrdering)
    {
        var next = database.Execute(
            "SELECT setval(name, greatest(nextval(name), $3 + 1), false) FROM pg_get_serial_sequence($1, $2) AS name",
            database.NameOf(Schema.Journal), Schema.Journal.Columns[SqlTable.Ordering], lastOrdering);
        if (next is not long)
            throw new TransferAbortedException("No sequence belongs to the ordering column. Use ALTER SEQUENCE with OWNED BY.");
        try
        {
            database.Execute("COMMIT");
        }
        catch (Exception problem) when (problem is NpgsqlException or OperationCanceledException)
        {
            throw new TransferException(
                TransferFailure.Unknown,
                $"the export may or may not be committed: {problem.Message}. Run it again with --replace.");
        }
    }

    public void Dispose()
    {
        using (database) _copy?.Dispose();
    }

    private bool HasRows(FoundTable table) => database.Execute($"SELECT 1 FROM {database.NameOf(table)} LIMIT 1") is not null;
}
