using System.Text.Json;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Accounts;

/// <summary>
/// One series of audit entries as JSON lines. A full file is renamed to <c>NAME.1</c>, which replaces the one before it. Owned by
/// the audit log, and used by one thread at a time.
/// </summary>
internal sealed class AuditFile(IFileSystem files, string directory, string name, long maxBytes = AuditFile.MaxBytes)
{
    public const int MaxBytes = 8 << 20;

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private readonly string _current = Path.Combine(directory, name), _previous = Path.Combine(directory, $"{name}.1");

    public void Append(AuditEntry entry, bool sync)
    {
        if (!files.DirectoryExists(directory)) files.CreateDirectory(directory);
        var (length, endsLine) = End();
        if (length >= maxBytes)
        {
            files.Rename(_current, _previous);
            length = 0;
            endsLine = true;
        }
        using var file = files.Exists(_current) ? files.OpenWrite(_current) : files.Create(_current);
        // A crash can leave a partial line, which must not spoil the next.
        file.WriteAt(length, [.. endsLine ? ""u8 : "\n"u8, .. JsonSerializer.SerializeToUtf8Bytes(entry, Json), (byte)'\n']);
        if (!sync) return;
        file.Sync();
        if (length == 0) files.SyncDirectory(directory);
    }

    /// <summary>Returns the entries, newest first. Damaged lines are skipped.</summary>
    public IEnumerable<AuditEntry> Read()
    {
        foreach (var path in ((string[])[_current, _previous]).Where(files.Exists))
        {
            var rest = Content(path);
            while (!rest.IsEmpty)
            {
                var start = rest.Span[..^1].LastIndexOf((byte)'\n') + 1;
                if (Parse(rest.Span[start..]) is { } entry) yield return entry;
                rest = rest[..start];
            }
        }
    }

    private static AuditEntry? Parse(ReadOnlySpan<byte> line)
    {
        try
        {
            return JsonSerializer.Deserialize<AuditEntry>(line, Json);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private (long Length, bool EndsLine) End()
    {
        if (!files.Exists(_current)) return (0, true);
        using var file = files.OpenRead(_current);
        Span<byte> last = [(byte)'\n'];
        if (file.Length > 0) file.Read(file.Length - 1, last);
        return (file.Length, last[0] == '\n');
    }

    private ReadOnlyMemory<byte> Content(string path)
    {
        using var file = files.OpenRead(path);
        var bytes = new byte[Math.Min(file.Length, 2 * maxBytes)];
        return bytes.AsMemory(0, file.Read(file.Length - bytes.Length, bytes));
    }
}
