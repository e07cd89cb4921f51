using System.Globalization;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>A parsed RESP2 or RESP3 reply.</summary>
/// <param name="Type">The first byte.</param>
/// <param name="Text">The content of a string; for other types, the rest of the first line.</param>
/// <param name="Items">The nested replies.</param>
internal sealed record ReplyTree(char Type, string Text, ReplyTree[] Items)
{
    public static ReplyTree Of(string reply)
    {
        var at = 0;
        return Next();

        ReplyTree Next()
        {
            var type = reply[at++];
            var line = Take(reply.IndexOf("\r\n", at, StringComparison.Ordinal) - at);
            if (type is not ('$' or '=' or '*' or '~' or '%' or '>')) return new ReplyTree(type, line, []);
            var count = int.Parse(line, CultureInfo.InvariantCulture);
            return count < 0 ? new ReplyTree('_', $"{type}", [])
                : type is '$' or '=' ? new ReplyTree(type, Take(count), [])
                : new ReplyTree(type, line, [.. Enumerable.Range(0, type == '%' ? 2 * count : count).Select(_ => Next())]);
        }

        string Take(int length) => reply.Substring((at += length + 2) - length - 2, length);
    }

    /// <summary>
    /// Normalizes the parts of a reply that Redis does not guarantee: some orders, random choices, the sign of a zero
    /// score, and the digits of a score in ZSCAN.
    /// </summary>
    public ReplyTree AsPromised(string command) => Type == '-'
        ? this
        : command switch
        {
            "HGETALL" => Sorted(2),
            "HKEYS" or "HVALS" or "SMEMBERS" or "SINTER" or "SUNION" or "SDIFF" or "SPOP" => Sorted(1),
            "HSCAN" or "SSCAN" => this with { Items = [Items[0], Items[1].Sorted(command == "SSCAN" ? 1 : 2)] },
            "ZSCAN" => this with { Items = [Items[0], Items[1].WithParsedScores().Respelled().Sorted(2)] },
            "HRANDFIELD" or "SRANDMEMBER" or "ZRANDMEMBER" => Shape(),
            ['Z', ..] => Respelled(),
            _ => this,
        };

    public override string ToString() => Items.Length == 0 ? $"{Type}{Text}" : $"{Type}[{string.Join<ReplyTree>(' ', Items)}]";

    private ReplyTree Sorted(int together) =>
        this with
        {
            Items = [.. Items.Chunk(together).OrderBy(chunk => chunk[0].Text, StringComparer.Ordinal).SelectMany(chunk => chunk)],
        };

    private ReplyTree Shape() => new(Type, Type is '$' or ',' ? "" : Text, Array.ConvertAll(Items, item => item.Shape()));

    private ReplyTree Respelled() => new(Type, Text == "-0" ? "0" : Text, Array.ConvertAll(Items, item => item.Respelled()));

    private ReplyTree WithParsedScores() => this with
    {
        Items = [.. Items.Select((item, i) =>
            i % 2 == 1 && double.TryParse(item.Text, CultureInfo.InvariantCulture, out var score)
                ? item with { Text = score.ToString(CultureInfo.InvariantCulture) }
                : item)],
    };
}
