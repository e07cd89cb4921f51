using System.Text;

namespace KvStore.Cli.Output;

/// <summary>
/// The output of a read-only command that may print many lines. It ends the command when the pipe is closed, as in <c>kv dump DIR
/// | head</c>. With --json, each line becomes an object with a <c>text</c> field. The underlying writer is left open.
/// </summary>
/// <param name="output">The underlying writer.</param>
/// <param name="wantsJson">Whether to wrap each line in a JSON object.</param>
/// <param name="endsWithReader">False if the command must run to completion for its exit code.</param>
internal sealed class LongOutput(TextWriter output, bool wantsJson = false, bool endsWithReader = true) : TextWriter
{
    public override Encoding Encoding => output.Encoding;

    public override void Write(char value) => throw new NotSupportedException("Only complete lines can be written.");

    /// <exception cref="OutputClosedException">The output pipe was closed.</exception>
    public override void WriteLine(string? value)
    {
        if (endsWithReader) OutputReader.Require();
        if (wantsJson) Json.Write(new { text = value });
        else output.WriteLine(value);
    }
}
