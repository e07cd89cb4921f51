using System.Buffers;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Parsers;
using KvStore.Redis.Server;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>
/// Any input to the Redis listener yields commands or a protocol error, and uses memory in proportion to its size.
/// </summary>
public sealed class GeneratedCommandsSpec
{
    /// <summary>An inline command can be as short as two bytes, and becomes an argument list and two names.</summary>
    private const int BytesPerByte = 400;

    private static readonly byte[][] Valid =
    [
        .. new[]
        {
            "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nvalue\r\n", "*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n",
            "*4\r\n$4\r\nMGET\r\n$1\r\na\r\n$0\r\n\r\n$2\r\n\r\n\r\n",
            "SET \"a key\" 'it\\'s' \"\\x41\\n\"\r\n", "\r\nPING\r\n*0\r\n",
            "*4\r\n$7\r\nRESTORE\r\n$1\r\nk\r\n$1\r\n0\r\n$1\r\nv\r\n",
        }.Select(Encoding.Latin1.GetBytes),
    ];

    [Fact]
    public void Any_bytes_are_commands_or_a_protocol_error() =>
        ParserFuzzer.Run<RespProtocolException>(Valid, Read, BytesPerByte);

    [Fact]
    public void Any_pattern_matches_or_does_not() => ParserFuzzer.Run(
        [.. new[] { "a*b?[c-e][^f]\\* axxbxdg*", "**a[a aa" }.Select(Encoding.Latin1.GetBytes)],
        bytes => GlobPattern.Matches(bytes.AsSpan(0, Blank(bytes)), bytes.AsSpan(Blank(bytes)).TrimStart((byte)' ')),
        bytesPerByte: 1);

    [Fact]
    public void A_command_of_ten_times_the_keys_takes_ten_times_the_memory() => ParserFuzzer.GrowsWithItsInput(
        10_000,
        keys => Encoding.ASCII.GetBytes(
            $"*{keys + 1}\r\n$4\r\nMGET\r\n{string.Concat(Enumerable.Range(0, keys).Select(i => $"$6\r\n{i:000000}\r\n"))}"),
        bytes => Read(bytes));

    private static int Blank(byte[] bytes) => Math.Max(0, Array.IndexOf(bytes, (byte)' '));

    private static bool Read(byte[] bytes)
    {
        var buffer = new ReadOnlySequence<byte>(bytes);
        var reader = new RespCommandReader(new RespLimits());
        var commands = 0;
        while (reader.TryRead(ref buffer, out _)) commands++;
        return commands > 0;
    }
}
