using System.Globalization;
using System.Text;
using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis;

/// <summary>A reply or a push, as a client has received it.</summary>
/// <param name="Kind">Its first byte in RESP. Every null has <c>_</c>.</param>
/// <param name="Text">The content of a scalar.</param>
/// <param name="Items">The content of an aggregate, or null.</param>
internal sealed record RedisReply(char Kind, string Text = "", RedisReply[]? Items = null)
{
    /// <summary>Takes the place of each reply that the end of a connection has cut off.</summary>
    public static readonly RedisReply Closed = new('-', "CLOSED");

    public bool IsNull => Kind == '_';

    /// <summary>The scalars, in order.</summary>
    public string[] Texts => IsNull ? [] : Items is null ? [Text] : [.. Items.SelectMany(item => item.Texts)];

    /// <summary>What the reply promises about its command. An error that no fault explains is thrown.</summary>
    public RequestResult Result => Kind != '-' ? RequestResult.Done : Text.Split(' ')[0] switch
    {
        "TRYAGAIN" or "BUSY" or "LOADING" or "EXECABORT" or "MOVED" => RequestResult.NotDone,
        "UNKNOWN" or "CLOSED" => RequestResult.Unknown,
        _ => throw new InvalidOperationException($"No client expects {this}."),
    };

    /// <summary>Takes the first reply from the input. Returns null, and takes nothing, if it is incomplete.</summary>
    public static RedisReply? Read(ref ReadOnlySpan<byte> input)
    {
        var end = input.IndexOf("\r\n"u8);
        if (end < 0) return null;
        var reply = new RedisReply((char)input[0], Encoding.UTF8.GetString(input[1..end]));
        var rest = input[(end + 2)..];
        if (reply.Kind is '$' or '=' or '*' or '>' or '~' or '%')
            reply = ReadContent(reply.Kind, int.Parse(reply.Text, CultureInfo.InvariantCulture), ref rest);
        if (reply is not null) input = rest;
        return reply;
    }

    /// <summary>A short form, such as <c>*[$key :1]</c>.</summary>
    public override string ToString() => Items is null ? $"{Kind}{Text}" : $"{Kind}[{string.Join(' ', Items.AsEnumerable())}]";

    private static RedisReply? ReadContent(char kind, int length, ref ReadOnlySpan<byte> input)
    {
        if (length < 0) return new RedisReply('_');
        if (kind is '$' or '=')
        {
            if (input.Length < length + 2) return null;
            var text = Encoding.UTF8.GetString(input[..length]);
            input = input[(length + 2)..];
            return new RedisReply(kind, text);
        }
        var items = new RedisReply[kind == '%' ? 2 * length : length];
        for (var i = 0; i < items.Length; i++)
        {
            if (Read(ref input) is not { } item) return null;
            items[i] = item;
        }
        return new RedisReply(kind, Items: items);
    }
}
