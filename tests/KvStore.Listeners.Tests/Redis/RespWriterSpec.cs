using System.Buffers;
using System.Text;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Server;

namespace KvStore.Listeners.Tests.Redis;

public sealed class RespWriterSpec
{
    [Fact]
    public void Every_kind_of_reply_has_its_bytes()
    {
        Assert.Equal("+OK\r\n", Written(RespReply.Ok));
        Assert.Equal("$-1\r\n", Written(RespReply.Null));
        Assert.Equal("-ERR no\r\n", Written(new RespReply.Error("ERR", "no")));
        Assert.Equal(":-7\r\n", Written(new RespReply.Integer(-7)));
        Assert.Equal("$2\r\n\r\n\r\n", Written(new RespReply.Bulk("\r\n"u8.ToArray())));
        Assert.Equal(
            "*2\r\n:1\r\n$0\r\n\r\n",
            Written(new RespReply.Array([new RespReply.Integer(1), new RespReply.Bulk(Array.Empty<byte>())])));
    }

    [Fact]
    public void A_line_break_in_a_text_does_not_end_the_reply_early() =>
        Assert.Equal("-ERR a  b\r\n", Written(new RespReply.Error("ERR", "a\r\nb")));

    [Fact]
    public void Of_a_long_argument_an_error_quotes_the_beginning() =>
        Assert.Equal($"-ERR {new string('x', 2044)}...\r\n", Written(new RespReply.Error("ERR", new string('x', 1_000_000))));

    [Fact]
    public void RESP3_types_have_an_encoding_in_both_protocol_versions()
    {
        var map = new RespReply.Map([KeyValuePair.Create(RespReply.OfText("a"), RespReply.Null)]);
        Assert.Equal("*2\r\n$1\r\na\r\n$-1\r\n", Written(map));
        Assert.Equal("%1\r\n$1\r\na\r\n_\r\n", Written(map, RespVersion.Resp3));
        Assert.Equal("$2\r\nhi\r\n", Written(new RespReply.Verbatim("hi")));
        Assert.Equal("=6\r\ntxt:hi\r\n", Written(new RespReply.Verbatim("hi"), RespVersion.Resp3));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(110_000)]
    public void Packed_strings_have_the_bytes_and_the_size_of_separate_ones(int longest)
    {
        using var builder = new PackedStrings.Builder();
        for (var length = 0; length < 150; length++) Assert.True(builder.TryAdd(new byte[length]));
        Assert.True(builder.TryAdd(new byte[longest]));
        var packed = Replies.Of(new Reply.List(builder.Build()));
        var separate = Replies.Of(new Reply.List([.. builder.Build()]));

        Assert.Equal(Written(separate), Written(packed));
        Assert.Equal(separate.Size, packed.Size);
    }

    private static string Written(RespReply reply, RespVersion version = RespVersion.Resp2)
    {
        var output = new ArrayBufferWriter<byte>();
        RespWriter.Write(output, reply, version);
        return Encoding.Latin1.GetString(output.WrittenSpan);
    }
}
