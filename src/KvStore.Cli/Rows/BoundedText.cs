using System.Text;

namespace KvStore.Cli.Rows;

/// <summary>The text of a file from its beginning. A row without an end is refused before it fills the memory. The file stays open.</summary>
internal sealed class BoundedText : TextReader
{
    /// <summary>More than the largest value takes when JSON escapes each of its bytes.</summary>
    public const int MaxRow = 32 * 1024 * 1024;

    private readonly StreamReader _text;
    private long _taken;

    public BoundedText(Stream file, Encoding encoding)
    {
        file.Position = 0;
        _text = new StreamReader(file, encoding, detectEncodingFromByteOrderMarks: false, bufferSize: 16 * 1024, leaveOpen: true);
    }

    /// <summary>Whether a row was too long. Where the next one begins is not known then.</summary>
    public bool IsOverrun => _taken > MaxRow;

    public void BeginRow() => _taken = 0;

    public override int Peek() => _text.Peek();

    public override int Read()
    {
        Take(1);
        return _text.Read();
    }

    public override int Read(char[] buffer, int index, int count) => Take(_text.ReadBlock(buffer, index, count));

    protected override void Dispose(bool disposing)
    {
        if (disposing) _text.Dispose();
        base.Dispose(disposing);
    }

    private int Take(int count)
    {
        _taken += count;
        return IsOverrun ? throw new BadRowException($"The row has more than {MaxRow:N0} characters. See whether a quote is not closed.") : count;
    }
}
