using System.Buffers;
using KvStore.Storage.Vfs;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Writes an export to a file. Rows accumulate in the directory FILE.unfinished. Invariants: (1) the file gets its final name
/// only when it is complete and synced; (2) the saved progress counts only synced bytes, and a resume truncates the rest.
/// </summary>
internal sealed class ExportFile : IExportOutput
{
    public const string FolderSuffix = ".unfinished";
    public const string RowsName = "rows.partial";

    private const int FlushBytes = 1 << 20;

    private static readonly RealFileSystem Files = RealFileSystem.Instance;

    private readonly OutputBuffer _buffer;
    private readonly string _path;
    private readonly string _job;
    private readonly IRowWriter _writer;
    private readonly bool _overwrites;
    private readonly WorkFolder _folder;

    /// <summary>The partial file, or null if an earlier run finished everything except removing the directory.</summary>
    private IWritableFile? _rows;
    private long _length;
    private bool _isWhole;

    /// <param name="path">The output file.</param>
    /// <param name="job">The fingerprint of the export's source and options.</param>
    /// <param name="writer">Serializes the rows.</param>
    /// <param name="unfinished">The handling of an unfinished earlier run.</param>
    /// <param name="overwrites">Whether an existing file may be replaced.</param>
    public ExportFile(string path, string job, IRowWriter writer, ResumeMode unfinished, bool overwrites)
    {
        _path = Path.GetFullPath(path);
        _job = job;
        _writer = writer;
        _overwrites = overwrites;
        _buffer = new OutputBuffer(FlushBytes, Append);
        if (Path.Exists(_path) && !FileKinds.IsRegularFile(_path))
            throw Refused($"{path} is a folder, a link, a pipe or a device", "Name a file, or - for the standard output.");
        if (!Directory.Exists(Path.GetDirectoryName(_path)))
            throw Refused($"there is no folder {Path.GetDirectoryName(_path)}", "Create it first.");
        _folder = new WorkFolder(_path + FolderSuffix, "Export to another location.");
        try
        {
            Open(path, _folder.Load<Saved>(unfinished, $"an earlier export to {path}"));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public ExportPosition Start { get; private set; }

    private string RowsPath => _folder.PathOf(RowsName);

    public void Write(FileRow row) => _writer.Write(_buffer, row);

    public void WriteBytes(ReadOnlySpan<byte> bytes) => _buffer.Write(bytes);

    public void Reach(ExportPosition place)
    {
        if (_folder.IsDue) Save(place);
    }

    public void Save(ExportPosition place, bool isWhole = false)
    {
        _writer.EndKey(_buffer);
        _buffer.Flush();
        _rows!.Sync();
        _folder.Save(new Saved(_job, place, _length, isWhole) { Checksum = _writer.Checksum });
    }

    public void Finish(ExportPosition end)
    {
        if (_rows is not null)
        {
            if (!_isWhole) _writer.WriteEnd(_buffer, hasRows: end.Rows > 0);
            Save(end, isWhole: true);
            File.Move(RowsPath, _path, _overwrites);
        }
        Files.SyncDirectory(Path.GetDirectoryName(_path)!);
        _folder.Finish();
    }

    public void Dispose()
    {
        _rows?.Dispose();
        _folder.Dispose();
    }

    private static TransferException Refused(string what, string advice) =>
        new(TransferFailure.Refused, $"{what}; nothing was done. {advice}");

    private void Open(string name, Saved? saved)
    {
        if (saved is not null && saved.Job != _job)
            throw Refused(
                $"the earlier export to {name} had other options or another cluster, or one of its buckets or tables was "
                + "created, emptied or dropped since",
                "Give the same options, or use --restart to start again.");
        Start = saved?.Place ?? default;
        _length = saved?.Bytes ?? 0;
        _isWhole = saved?.IsWhole ?? false;
        _writer.Checksum = saved?.Checksum ?? 0;
        if (saved is { IsWhole: true } && LengthOf(RowsPath) < 0 && LengthOf(_path) == _length) return;
        if (File.Exists(_path) && !_overwrites) throw Refused($"{name} exists already", "Use another name, or add --overwrite.");
        if (saved is not null)
        {
            if (LengthOf(RowsPath) < _length) throw Refused($"{RowsPath} has lost rows", "Use --restart to start again.");
            _rows = Files.OpenWrite(RowsPath);
            _rows.SetLength(_length);
            return;
        }
        _folder.Finish();
        File.Delete(RowsPath);
        _rows = Files.Create(RowsPath);
        _writer.WriteHeader(_buffer);
        Save(Start);

        static long LengthOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : -1;
    }

    private void Append(ReadOnlyMemory<byte> bytes)
    {
        _rows!.WriteAt(_length, bytes.Span);
        _length += bytes.Length;
    }

    private sealed record Saved(string Job, ExportPosition Place, long Bytes, bool IsWhole)
    {
        public ulong Checksum { get; init; }
    }
}
