namespace KvStore.Transfer.Journals;

/// <summary>Receives the tables of an export, one after another. Nothing is kept without a commit. Not thread-safe.</summary>
internal interface ISqlTarget : IDisposable
{
    SqlSchema Schema { get; }

    /// <summary>Makes sure that the tables are empty.</summary>
    void Prepare();

    void Begin(FoundTable table);

    /// <summary>Writes a value for each column that the table has: null, a number, a flag, text, bytes or a time.</summary>
    void Write(IEnumerable<object?> row);

    void End();

    void Commit(long lastOrdering);
}
