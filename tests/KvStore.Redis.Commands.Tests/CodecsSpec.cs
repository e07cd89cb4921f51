using System.Buffers;
using KvStore.Parsers;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Tests;

/// <summary>Commands and replies survive a round trip, and any other input is rejected.</summary>
public sealed class CodecsSpec
{
    private static readonly Reply[] Answers =
    [
        Reply.Ok, Reply.None, Reply.Zero, new Reply.Integer(long.MinValue), new Reply.Integer(long.MaxValue),
        new Reply.Integer(-1), new Reply.Error("ERR", "it is over: für immer"), new Reply.Bytes(new byte[] { 0, 255, 13, 10 }),
        new Reply.List([]), new Reply.List([Reply.One, Reply.None, new Reply.List([new Reply.Bytes(default)])]),
        new Reply.Marked(ReplyMark.Members, new Reply.List([new Reply.Marked(ReplyMark.Truth, Reply.One)])),
        new Reply.Map(
            [KeyValuePair.Create("value", Reply.None), KeyValuePair.Create<string, Reply>("version", new Reply.Integer(300))]),
    ];

    [Fact]
    public void A_command_survives_a_round_trip()
    {
        for (var seed = 0; seed < 2_000; seed++)
        {
            var sent = TestKeys.Read(new GeneratedCommands(new Random(seed)).Next());
            Assert.True(InvocationCodec.TryRead(Written(sent), out var arrived));
            Assert.Equal(sent.Name, arrived.Name);
            Assert.Equal(sent.Arguments.Select(Hex), arrived.Arguments.Select(Hex));
        }
    }

    [Fact]
    public void A_small_command_takes_two_bytes_more_than_its_arguments_and_their_lengths() =>
        Assert.Equal("01-03-53-45-54-02-01-6B-02-76-76", BitConverter.ToString(Written(TestKeys.Read("SET", "k", "vv"))));

    [Fact]
    public void A_reply_survives_a_round_trip()
    {
        foreach (var sent in Answers)
        {
            Assert.True(ReplyCodec.TryRead(Written(sent), out var arrived));
            Assert.Equal(Resp.Of(sent), Resp.Of(arrived));
        }
    }

    [Fact]
    public void The_nesting_of_replies_is_limited()
    {
        static Reply Nested(int depth) => depth == 0 ? Reply.One : new Reply.List([Nested(depth - 1)]);
        Assert.True(ReplyCodec.TryRead(Written(Nested(CommandLimits.MaxDepth - 1)), out _));
        Assert.False(ReplyCodec.TryRead(Written(Nested(CommandLimits.MaxDepth)), out _));
    }

    [Fact]
    public void Any_bytes_are_a_command_or_are_refused() => ParserFuzzer.Run(
        [
            Written(TestKeys.Read("SET", "k", "v", "EX", "100")),
            Written(TestKeys.Read("GET", "k")),
            Written(TestKeys.Read("MGET", "a", "b", "c", "d", "")),
        ],
        bytes => InvocationCodec.TryRead(bytes, out _),
        bytesPerByte: 32);

    [Fact]
    public void Any_bytes_are_an_answer_or_are_refused() => ParserFuzzer.Run(
        [.. Answers.Select(Written)], bytes => ReplyCodec.TryRead(bytes, out _), bytesPerByte: 16 * CommandLimits.MaxDepth);

    private static byte[] Written(Invocation invocation)
    {
        var bytes = new byte[InvocationCodec.MaxSize(invocation)];
        return bytes[..InvocationCodec.Write(bytes, invocation)];
    }

    private static byte[] Written(Reply answer)
    {
        var target = new ArrayBufferWriter<byte>();
        ReplyCodec.Write(target, answer);
        return target.WrittenSpan.ToArray();
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);
}
