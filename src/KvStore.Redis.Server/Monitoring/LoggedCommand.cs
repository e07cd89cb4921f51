using System.Text;
using KvStore.Core.Accounts;
using KvStore.Redis.Server.Accounts;

namespace KvStore.Redis.Server.Monitoring;

/// <summary>Prepares a command for SLOWLOG, MONITOR and the audit log: without secrets, and of a bounded size.</summary>
internal static class LoggedCommand
{
    private static readonly byte[] Redacted = [.. "(redacted)"u8];

    /// <summary>Returns copies of the name and the arguments, abbreviated as in Redis's SLOWLOG.</summary>
    /// <param name="command">The command.</param>
    /// <param name="maxWords">The limit on the words returned.</param>
    /// <param name="maxBytes">The limit on the bytes kept of each word.</param>
    public static List<byte[]> Words(RespCommand command, int maxWords, int maxBytes)
    {
        var arguments = command.Arguments;
        var shown = arguments.Count < maxWords ? arguments.Count : maxWords - 2;
        List<byte[]> words = [Encoding.Latin1.GetBytes(command.NameAsSent)];
        for (var i = 0; i < shown; i++)
        {
            var bytes = arguments[i].Span;
            words.Add(IsSecret(command, i) ? Redacted
                : bytes.Length <= maxBytes ? bytes.ToArray()
                : [.. bytes[..maxBytes], .. More(bytes.Length - maxBytes, "bytes")]);
        }
        if (shown < arguments.Count) words.Add(More(arguments.Count - shown, "arguments"));
        return words;
    }

    /// <summary>Returns the arguments from an index on as one line. Each ends before its first control character.</summary>
    public static string Detail(RespCommand command, int from) => string.Join(
        ' ',
        Words(command, maxWords: 64, maxBytes: 256).Skip(1 + from)
            .Select(word => Encoding.UTF8.GetString([.. word.TakeWhile(next => next >= ' ')])));

    public static bool MayHoldSecret(RespCommand command) => command.Name is "AUTH" or "HELLO" or "CONFIG" or "ACL";

    private static byte[] More(int count, string what) => Encoding.ASCII.GetBytes($"... ({count} more {what})");

    /// <summary>It also covers passwords in commands that are refused, such as CONFIG SET requirepass.</summary>
    private static bool IsSecret(RespCommand command, int index)
    {
        return MayHoldSecret(command) && command.Name switch
        {
            "AUTH" => true,
            "HELLO" => Follows(1, "AUTH") || Follows(2, "AUTH"),
            "CONFIG" => index > 0 && index % 2 == 0 && NamesSecret(RespArguments.Keyword(command.Arguments[index - 1])),
            "ACL" => index > 0 && !IsPublicInAcl(command.Arguments, index),
            _ => false,
        };

        bool Follows(int distance, string keyword) =>
            index >= distance && Ascii.EqualsIgnoreCase(command.Arguments[index - distance].Span, keyword);
    }

    private static bool NamesSecret(string parameter) =>
        Array.Exists(["PASS", "AUTH", "SECRET", "MASTERUSER"], part => parameter.Contains(part, StringComparison.Ordinal));

    private static bool IsPublicInAcl(IReadOnlyList<ReadOnlyMemory<byte>> arguments, int index) =>
        RespArguments.Keyword(arguments[0]) switch
        {
            "SETUSER" when index > 1 => AclRules.IsPublic(arguments[index]),
            "SETUSER" or "GETUSER" or "DELUSER" => Account.IsName(RespArguments.Text(arguments[index])),
            _ => false,
        };
}
