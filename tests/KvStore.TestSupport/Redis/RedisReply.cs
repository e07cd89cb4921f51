using System.Text;

namespace KvStore.TestSupport.Redis;

/// <summary>A reply: its type marker, its text (null for none) and its items.</summary>
internal sealed record RedisReply(char Type, string? Text, IReadOnlyList<RedisReply> Items)
{
    /// <summary>The first word of an error; null if the reply is not an error.</summary>
    public string? Error => Type == '-' ? Text!.Split(' ')[0] : null;

    /// <summary>Returns the value for a name, in a reply of name-value pairs.</summary>
    public RedisReply this[string name]
    {
        get
        {
            for (var i = 0; i + 1 < Items.Count; i += 2)
            {
                if (Items[i].Text == name) return Items[i + 1];
            }
            throw new KeyNotFoundException($"No '{name}' in {this}.");
        }
    }

    public static RedisReply Of(ReadOnlySpan<byte> reply) => Take(ref reply);

    public override string ToString() => Items.Count > 0 ? $"[{string.Join(", ", Items)}]" : $"{Type}{Text}";

    private static RedisReply Take(ref ReadOnlySpan<byte> input)
    {
        var type = (char)input[0];
        var token = RespToken.Parse(input);
        var text = token.TextStart > 0 ? Encoding.Latin1.GetString(input[token.Text]) : null;
        input = input[token.Length..];
        RedisReply[] items = token.Items > 0 ? new RedisReply[token.Items] : [];
        for (var i = 0; i < items.Length; i++) items[i] = Take(ref input);
        return new RedisReply(type, text, items);
    }
}
