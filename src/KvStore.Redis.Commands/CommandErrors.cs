using System.Globalization;
using KvStore.Core.Identity;

namespace KvStore.Redis.Commands;

/// <summary>
/// Command errors, worded as in redis-server where it has an equivalent. A command that returns one has changed nothing.
/// </summary>
internal static class CommandErrors
{
    public static readonly Reply.Error PartlyRestored = new(
        "TRYAGAIN",
        "the key is being restored or imported; nothing was changed, try again. After an interruption, finish it or DEL the key");

    public static readonly Reply.Error Syntax = Wrong("syntax error");

    public static readonly Reply.Error NotAnInteger = Wrong("value is not an integer or out of range");

    public static readonly Reply.Error WrongType = new("WRONGTYPE", "Operation against a key holding the wrong kind of value");

    public static readonly Reply.Error KeyDenied = new("NOPERM", "No permissions to access a key");

    public static readonly Reply.Error ChannelDenied = new("NOPERM", "No permissions to access a channel");

    public static readonly Reply.Error PatternTooLong = Wrong(
        $"a pattern has at most {GlobPattern.MaxBytes} bytes, and this one has more; nothing was done, ask with a shorter one");

    internal static readonly Reply.Error Overflow = Wrong("increment or decrement would overflow");

    /// <param name="name">In upper case, as <see cref="Invocation.Name"/>.</param>
    public static Reply.Error WrongNumber(string name) =>
        Wrong($"wrong number of arguments for '{name.ToLowerInvariant()}' command");

    public static Reply.Error TooLarge(long bytes, long most) =>
        Wrong($"the value has {bytes} bytes, and the limit is {most} (kv-store.limits.value-bytes); nothing was changed");

    /// <summary>Like <see cref="TooLarge"/>, for a command that extends a string. It begins with Redis's words.</summary>
    internal static Reply.Error GrowsTooLarge(
        long bytes, long most, string words = "string exceeds maximum allowed size (proto-max-bulk-len)") =>
        Wrong($"{words}: {TooLarge(bytes, most).Text}");

    internal static Reply.Error ExpireTime(string name) => Wrong($"invalid expire time in '{name.ToLowerInvariant()}' command");

    internal static Reply.Error Mismatch(ulong version) => new(
        "MISMATCH",
        string.Create(
            CultureInfo.InvariantCulture, $"the key has version {version}; nothing was changed, read it and decide again"));

    private static Reply.Error Wrong(string text) => new("ERR", text);
}
