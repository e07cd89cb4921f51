using System.Text;
using KvStore.Parsers;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;
using Petabridge.Cmd.Tests.Host;

namespace Petabridge.Cmd.Tests.Protocol;

/// <summary>
/// Any input to either side of the console protocol, and any typed line, is parsed or rejected, and uses memory in proportion to
/// its size.
/// </summary>
public sealed class GeneratedFramesSpec
{
    /// <summary>A list item of a few bytes becomes an object with its own lists.</summary>
    private const int BytesPerByte = 64;

    private static readonly ArgumentInfo Argument = new(
        "text", "What to say", ["-t", "--text"], true, false, "nothing", ["a", "b"]);
    private static readonly PaletteInfo Palette = new("test", [new CommandInfo("echo", "Says it", [Argument])]);

    [Fact]
    public void Any_bytes_are_frames_or_refused() => ParserFuzzer.Run<ConsoleProtocolException>(
        [
            ConsoleCodec.Write(new ConsoleMessage.Hello(1, "secret")),
            ConsoleCodec.Write(new ConsoleMessage.Welcome(1, "akka.tcp://kv@127.0.0.1:4053", [Palette])),
            ConsoleCodec.Write(new ConsoleMessage.Run("test echo")),
            ConsoleCodec.Write(new ConsoleMessage.End(true, "nothing")),
            ConsoleCodec.Write(new ConsoleMessage.Cancel()),
        ],
        bytes => ConsoleCodec.TryRead(bytes, ConsoleCodec.MaxFromHost, out _, out _), BytesPerByte);

    [Fact]
    public void Any_line_is_a_command_or_refused() => ParserFuzzer.Run(
        [.. new[] { "test echo -t a", "test echo --text \"b c\\\"\"", "test lines" }.Select(Encoding.UTF8.GetBytes)],
        bytes => CommandLineParser.Parse(Encoding.Latin1.GetString(bytes), [TestPalette.Commands]).Command is not null,
        2 * BytesPerByte);
}
