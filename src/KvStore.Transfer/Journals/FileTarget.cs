using System.Globalization;
using System.Text;
using KvStore.Storage.Vfs;

namespace KvStore.Transfer.Journals;

/// <summary>Writes a CSV file for each table. The files get their names at the commit, the journal's last.</summary>
/// <param name="folder">Where they go.</param>
/// <param name="schema">The names of the tables and columns.</param>
/// <param name="writesDates">Whether the times of snapshots are dates, as in SQL Server.</param>
internal sealed class FileTarget(string folder, SqlSchema schema, bool writesDates) : ISqlTarget
{
    private const string Partial = ".partial";
    private const int FlushCharacters = 64 << 10;

    private static readonly RealFileSystem Files = RealFileSystem.Instance;

    private readonly StringBuilder _text = new();
    private readonly Stack<string> _paths = new();
    private IWritableFile? _file;

    public SqlSchema Schema => schema;

    public void Prepare()
    {
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
            throw new TransferAbortedException($"{folder} is not empty. Name a new folder.");
        Files.CreateDirectory(folder);
    }

    public void Begin(FoundTable table)
    {
        var path = Path.Combine(folder, $"{table.Name}.csv");
        _file = Files.Create(path + Partial);
        _paths.Push(path);
        Write(table.Columns.Values);
    }

    public void Write(IEnumerable<object?> row)
    {
        _text.AppendJoin(',', row.Select(Cell)).Append('\n');
        if (_text.Length >= FlushCharacters) Flush();
    }

    public void End()
    {
        Flush();
        _file!.Sync();
        _file.Dispose();
        _file = null;
    }

    public void Commit(long lastOrdering)
    {
        foreach (var path in _paths) Files.Rename(path + Partial, path);
        Files.SyncDirectory(folder);
    }

    public void Dispose()
    {
        _file?.Dispose();
        foreach (var path in _paths) File.Delete(path + Partial);
    }

    /// <summary>Only NULL is empty without quotes.</summary>
    private string Cell(object? value) => value switch
    {
        bool flag => flag ? "1" : "0",
        string text => $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
        ReadOnlyMemory<byte> bytes => bytes.IsEmpty ? "\"\"" : Convert.ToHexString(bytes.Span),
        DateTime time when writesDates => time.ToString("yyyy-MM-dd HH:mm:ss.fffffff", CultureInfo.InvariantCulture),
        DateTime time => $"{time.Ticks}",
        _ => $"{value}",
    };

    private void Flush()
    {
        _file!.Append(Encoding.UTF8.GetBytes(_text.ToString()));
        _text.Clear();
    }
}
