using KvStore.Storage.Format;

namespace KvStore.Storage.Inspection;

/// <summary>
/// Runs one inspection, prints its exceptions as lines for the operator, and computes the exit code. Inspections are read-only.
/// </summary>
internal sealed class InspectionReport(TextWriter output)
{
    /// <summary>The exit code if everything that was read is intact.</summary>
    public const int Sound = 0;

    /// <summary>The exit code if something is damaged, of another format, or missing. The output says what and where.</summary>
    public const int Damaged = 1;

    private int _findings;

    public int ExitCode => _findings == 0 ? Sound : Damaged;

    public void Line(string text) => output.WriteLine(text);

    /// <summary>Runs one part of an inspection. A failure is reported and does not stop the other parts.</summary>
    /// <returns>Whether the part was intact.</returns>
    public bool Try(Action part)
    {
        try
        {
            part();
            return true;
        }
        catch (StorageException refused)
        {
            Finding(refused.Message);
            return false;
        }
    }

    public void Finding(string message)
    {
        _findings++;
        Line($"DAMAGED: {message}");
    }

    /// <summary>
    /// Formats a user key or value: printable ASCII as is, other bytes as \xHH, truncated to a maximum number of bytes.
    /// </summary>
    public static string Printable(ReadOnlySpan<byte> bytes, int most = 64)
    {
        var text = new System.Text.StringBuilder();
        foreach (byte b in bytes[..Math.Min(bytes.Length, most)])
        {
            if (b is >= 0x20 and < 0x7F and not (byte)'\\')
                text.Append((char)b);
            else
                text.Append(System.Globalization.CultureInfo.InvariantCulture, $"\\x{b:X2}");
        }
        return bytes.Length > most ? $"{text}... ({bytes.Length} bytes)" : text.ToString();
    }

    /// <summary>An internal key as text: user key, sequence number, kind.</summary>
    public static string Key(ReadOnlySpan<byte> internalKey) =>
        $"{Printable(InternalKey.UserKey(internalKey))} #{InternalKey.Sequence(internalKey)} "
        + KindName(InternalKey.Kind(internalKey));

    public static string KindName(ValueKind kind) => kind switch
    {
        ValueKind.Put => "put",
        ValueKind.Patch => "patch",
        ValueKind.Delete => "delete",
        ValueKind.RangeDelete => "range-delete",
        _ => $"kind {(byte)kind}",
    };

    /// <summary>Returns the number in a file's name, and throws if there is none.</summary>
    public static FileNumber NumberOf(string path, StoreFileKind expected)
    {
        if (FileNames.TryParse(Path.GetFileName(path), out StoreFileKind kind, out FileNumber number) && kind == expected)
            return number;
        throw new UnsupportedFormatException(
            path, $"it is not named like a {expected} file, and the number in the name is part of every checksum");
    }
}
