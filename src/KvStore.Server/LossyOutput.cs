using System.Text;

namespace KvStore.Server;

/// <summary>
/// Wraps the node's log, its standard output and error, and drops what cannot be written. The log often shares a disk with
/// the data, and a node with a full disk must still start and accept deletes. Thread-safe.
/// </summary>
internal sealed class LossyOutput(TextWriter output) : TextWriter
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => Try(value, static (to, letter) => to.Write(letter));

    public override void Write(string? value) => Try(value, static (to, text) => to.Write(text));

    public override void WriteLine(string? value) => Try(value, static (to, text) => to.WriteLine(text));

    public override void Flush() => Try(0, static (to, _) => to.Flush());

    private void Try<T>(T value, Action<TextWriter, T> write)
    {
        try
        {
            write(output, value);
        }
        catch (IOException)
        {
            // There is nowhere else to report the failure.
        }
    }
}
