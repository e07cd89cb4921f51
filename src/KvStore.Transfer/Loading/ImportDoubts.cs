using System.Text.Encodings.Web;
using System.Text.Json;

namespace KvStore.Transfer.Loading;

/// <summary>
/// The keys or items that an interrupted run may have written, and whose history the cluster does not show. The lists are files,
/// so that they outlast a further interruption, and the user can read them after the import. Thread-safe.
/// </summary>
internal sealed class ImportDoubts(WorkFolder folder)
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();

    /// <summary>Those that were absent, and have been written. A client may have deleted them.</summary>
    public string WrittenPath => folder.PathOf("written.jsonl");

    /// <summary>Those that differ from the input, and have been kept. Their values may be older than the import.</summary>
    public string KeptPath => folder.PathOf("kept.jsonl");

    public int Written => CountOf(WrittenPath);

    public int Kept => CountOf(KeptPath);

    public void AddWritten(object name) => Add(WrittenPath, name);

    public void AddKept(object name) => Add(KeptPath, name);

    public void Clear()
    {
        File.Delete(WrittenPath);
        File.Delete(KeptPath);
    }

    private static int CountOf(string path) => File.Exists(path) ? File.ReadLines(path).Distinct().Count() : 0;

    private void Add(string path, object name)
    {
        var line = JsonSerializer.Serialize(name, Readable);
        lock (_gate) File.AppendAllLines(path, [line]);
    }
}
