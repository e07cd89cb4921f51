using System.Buffers.Binary;
using System.Diagnostics;

namespace Petabridge.Cmd.Protocol;

/// <summary>
/// Encodes messages as frames: <c>length:u32 kind:u8 body</c>, big-endian, where the length counts the bytes after it. Pure.
/// <para>Invariants:
/// 1. A frame longer than the reader's limit is rejected by its length alone, before anything is buffered for it.
/// 2. Every count and length in a frame is checked against the remaining bytes.
/// 3. Trailing bytes in a frame are an error.</para>
/// </summary>
internal static class ConsoleCodec
{
    public const byte Version = 1;

    /// <summary>The longest frame that a host accepts: a line of 16 KiB plus its header.</summary>
    public const int MaxFromClient = (16 << 10) + 16;

    /// <summary>The longest frame that a client accepts. A host truncates longer text.</summary>
    public const int MaxFromHost = 1 << 20;

    /// <summary>The longest line of a response, in characters. Each takes at most three bytes.</summary>
    public const int MaxOutput = 256 << 10;

    private const int LengthSize = 4;

    public static byte[] Write(ConsoleMessage message)
    {
        var body = new FrameWriter();
        switch (message)
        {
            case ConsoleMessage.Hello { User.Length: > 0 } hello:
                body.Byte((byte)FrameKind.HelloWithUser).Byte(hello.Version).Text(hello.Password).Text(hello.User);
                break;
            case ConsoleMessage.Hello hello:
                body.Byte((byte)FrameKind.Hello).Byte(hello.Version).Text(hello.Password);
                break;
            case ConsoleMessage.Welcome welcome:
                body.Byte((byte)FrameKind.Welcome).Byte(welcome.Version).Text(welcome.Host).List(welcome.Palettes, WritePalette);
                break;
            case ConsoleMessage.Refused refused:
                body.Byte((byte)FrameKind.Refused).Text(refused.Why);
                break;
            case ConsoleMessage.Run run:
                body.Byte((byte)FrameKind.Run).Text(run.Line);
                break;
            case ConsoleMessage.Output output:
                body.Byte((byte)FrameKind.Output).Text(output.Text);
                break;
            case ConsoleMessage.End end:
                body.Byte((byte)FrameKind.End).Flag(end.HasFailed).Text(end.Text);
                break;
            case ConsoleMessage.Cancel:
                body.Byte((byte)FrameKind.Cancel);
                break;
            default:
                throw new UnreachableException();
        }
        return body.ToFrame();
    }

    /// <summary>Decodes the first message in the input. Returns false if it is incomplete.</summary>
    /// <param name="longest">The maximum frame length, excluding the length prefix.</param>
    /// <param name="consumed">The number of bytes consumed.</param>
    /// <exception cref="ConsoleProtocolException">The frame is invalid, and nothing after it can be read.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, int longest, out ConsoleMessage? message, out int consumed)
    {
        message = null;
        consumed = 0;
        if (bytes.Length < LengthSize) return false;
        var length = BinaryPrimitives.ReadUInt32BigEndian(bytes);
        if (length == 0 || length > (uint)longest)
            throw new ConsoleProtocolException($"a frame of {length} bytes, where 1 to {longest} are possible");
        if (bytes.Length - LengthSize < length) return false;
        var body = new FrameBodyReader(bytes.Slice(LengthSize, (int)length));
        message = Read(ref body);
        body.MustBeAtEnd();
        consumed = LengthSize + (int)length;
        return true;
    }

    private static ConsoleMessage Read(ref FrameBodyReader body) => (FrameKind)body.Byte() switch
    {
        FrameKind.Hello => new ConsoleMessage.Hello(body.Byte(), body.Text()),
        FrameKind.Welcome => new ConsoleMessage.Welcome(body.Byte(), body.Text(), body.List(ReadPalette)),
        FrameKind.Refused => new ConsoleMessage.Refused(body.Text()),
        FrameKind.Run => new ConsoleMessage.Run(body.Text()),
        FrameKind.Output => new ConsoleMessage.Output(body.Text()),
        FrameKind.End => new ConsoleMessage.End(body.Flag(), body.Text()),
        FrameKind.Cancel => new ConsoleMessage.Cancel(),
        FrameKind.HelloWithUser => new ConsoleMessage.Hello(body.Byte(), body.Text()) { User = body.Text() },
        var kind => throw new ConsoleProtocolException($"a frame of kind {(byte)kind}, which is unknown"),
    };

    private static void WritePalette(FrameWriter body, PaletteInfo palette) =>
        body.Text(palette.Name).List(palette.Commands, WriteCommand);

    private static PaletteInfo ReadPalette(ref FrameBodyReader body) => new(body.Text(), body.List(ReadCommand));

    private static void WriteCommand(FrameWriter body, CommandInfo command) =>
        body.Text(command.Name).Text(command.Description).List(command.Arguments, WriteArgument);

    private static CommandInfo ReadCommand(ref FrameBodyReader body) => new(body.Text(), body.Text(), body.List(ReadArgument));

    private static void WriteArgument(FrameWriter body, ArgumentInfo argument) => body
        .Text(argument.Name).Text(argument.Description).List(argument.Switches, WriteText)
        .Flag(argument.IsMandatory).Flag(argument.AllowsMultiple).Text(argument.Default).List(argument.Suggestions, WriteText);

    private static ArgumentInfo ReadArgument(ref FrameBodyReader body) => new(
        body.Text(), body.Text(), body.List(ReadText), body.Flag(), body.Flag(), body.Text(), body.List(ReadText));

    private static void WriteText(FrameWriter body, string text) => body.Text(text);

    private static string ReadText(ref FrameBodyReader body) => body.Text();

    private enum FrameKind : byte
    {
        Hello = 1,
        Welcome = 2,
        Refused = 3,
        Run = 4,
        Output = 5,
        End = 6,
        Cancel = 7,
        HelloWithUser = 8,
    }
}
