using System.Diagnostics;
using System.Text;

namespace KvStore.Redis.Commands.Tests;

/// <summary>Formats replies as redis-server does in RESP2. Each byte is one character (Latin-1).</summary>
internal static class Resp
{
    public static string Of(Reply answer) => answer switch
    {
        Reply.Status status => $"+{status.Word}\r\n",
        Reply.Marked marked => Of(marked.Plain),
        Reply.Error { Text: "" } error => $"-{error.Code}\r\n",
        Reply.Error error => $"-{error.Code} {Latin(error.Text).Replace('\r', ' ').Replace('\n', ' ')}\r\n",
        Reply.Integer integer => $":{integer.Value}\r\n",
        Reply.Bytes bytes => $"${bytes.Value.Length}\r\n{Encoding.Latin1.GetString(bytes.Value.Span)}\r\n",
        Reply.Nothing => "$-1\r\n",
        Reply.List list => $"*{list.Items.Count}\r\n{string.Concat(list.Items.Select(Of))}",
        Reply.Map map => $"*{2 * map.Entries.Count}\r\n"
            + string.Concat(map.Entries.Select(entry => $"${entry.Key.Length}\r\n{entry.Key}\r\n{Of(entry.Value)}")),
        _ => throw new UnreachableException(),
    };

    /// <summary>Formats a reply as one readable line.</summary>
    public static string Shown(string reply) => reply.TrimEnd('\n', '\r').Replace("\r\n", " ", StringComparison.Ordinal);

    private static string Latin(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
