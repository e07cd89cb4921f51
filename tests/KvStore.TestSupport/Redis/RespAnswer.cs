using System.Text;

namespace KvStore.TestSupport.Redis;

/// <summary>The outcome of a command, without a copy of its bytes.</summary>
/// <param name="Error">The text of an error; null on success.</param>
/// <param name="Value">The text of a scalar, or an aggregate as encoded. It is valid until the connection's next read.</param>
internal readonly record struct RespAnswer(string? Error, ReadOnlyMemory<byte> Value)
{
    public static RespAnswer Of(ReadOnlyMemory<byte> reply)
    {
        var token = RespToken.Parse(reply.Span);
        if (reply.Span[0] == '-') return new(Encoding.Latin1.GetString(reply.Span[token.Text]), default);
        return new(null, token.TextStart > 0 ? reply[token.Text] : token.Items > 0 ? reply : default);
    }
}
