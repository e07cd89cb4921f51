namespace KvStore.Cli.LocalCluster;

/// <summary>
/// Reads the last lines of a log that a node is writing, and then those that it adds. Its memory does not depend on the size of
/// the log. One owner; not thread-safe.
/// </summary>
internal sealed class LogReader
{
    /// <summary>A longer line is returned in pieces.</summary>
    public const int MaxLineBytes = 64 * 1024;

    private readonly byte[] _buffer = new byte[MaxLineBytes];
    private readonly string _file;
    private long _position;

    /// <param name="file">The log. It does not have to exist yet.</param>
    /// <param name="lastLines">How many of its present lines to return.</param>
    public LogReader(string file, int lastLines)
    {
        _file = file;
        using var log = Open();
        _position = StartOfLast(log, lastLines);
    }

    /// <summary>Returns the lines that it has not returned yet, without their line breaks.</summary>
    /// <param name="includesUnfinished">Whether to return a last line that has no line break yet.</param>
    public IEnumerable<byte[]> NewLines(bool includesUnfinished)
    {
        using var log = Open();
        // A node that logs faster than we print must not keep the logs of the other nodes waiting.
        var end = log.Length;
        // The log has been rotated.
        if (end < _position) _position = 0;
        while (_position < end)
        {
            log.Position = _position;
            var count = log.ReadAtLeast(_buffer, _buffer.Length, throwOnEndOfStream: false);
            var complete = _buffer.AsSpan(0, count).LastIndexOf((byte)'\n') + 1;
            var takesAll = complete == 0 && (includesUnfinished || count == _buffer.Length);
            var taken = takesAll ? count : complete;
            if (taken == 0) yield break;
            _position += taken;
            foreach (var line in Split(_buffer.AsSpan(0, taken))) yield return line;
        }
    }

    private static List<byte[]> Split(ReadOnlySpan<byte> text)
    {
        if (text[^1] == '\n') text = text[..^1];
        var lines = new List<byte[]>();
        foreach (var line in text.Split((byte)'\n')) lines.Add(text[line].TrimEnd((byte)'\r').ToArray());
        return lines;
    }

    private long StartOfLast(Stream log, int lines)
    {
        if (lines == 0) return log.Length;
        // The last byte belongs to the last line, even if it is a line break.
        var end = log.Length - 1;
        while (end > 0)
        {
            var start = Math.Max(0, end - _buffer.Length);
            log.Position = start;
            var wanted = (int)(end - start);
            var count = log.ReadAtLeast(_buffer.AsSpan(0, wanted), wanted, throwOnEndOfStream: false);
            for (var i = count - 1; i >= 0; i--)
            {
                if (_buffer[i] != '\n') continue;
                lines--;
                if (lines == 0) return start + i + 1;
            }
            end = start;
        }
        return 0;
    }

    private Stream Open()
    {
        try
        {
            return new FileStream(_file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            return Stream.Null;
        }
    }
}
