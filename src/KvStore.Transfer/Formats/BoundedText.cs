using System.Text;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Reads a file as text from its start, and rejects an unterminated row before it exhausts memory. The file is left open.
/// </summary>
internal sealed class BoundedText : TextReader
{
    /// <summary>The maximum row length. It exceeds the largest value with every byte JSON-escaped.</summary>
    public const int MaxRow = 32 * 1024 * 1024;

    private readonly StreamReader _text;
    private long _taken;

    public BoundedText(Stream file, Encoding encoding) => _text = TextEncodings.Open(file, encoding);

    /// <summary>Takes over a reader.</summary>
    public BoundedText(StreamReader text) => _text = text;

    /// <summary>Whether a row was too long. If so, the start of the next row is unknown.</summary>
    public bool IsOverrun => _taken > MaxRow;

    public static BadRowException Overrun() => new($"The row has more than {MaxRow:N0} characters. Check for an unclosed quote.");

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
        return IsOverrun ? throw Overrun() : count;
    }
}
