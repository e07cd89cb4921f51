using System.Text;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server;

/// <summary>Parses arguments as Redis does, with Redis's error messages.</summary>
internal static class RespArguments
{
    public static readonly RespReply.Error Syntax = Replies.Of(CommandErrors.Syntax);

    public static readonly RespReply.Error NotAnInteger = Replies.Of(CommandErrors.NotAnInteger);

    public static readonly RespReply.Error PatternTooLong = Replies.Of(CommandErrors.PatternTooLong);

    /// <summary>Returns the argument in upper case, because options are case-insensitive.</summary>
    public static string Keyword(ReadOnlyMemory<byte> argument) => Encoding.Latin1.GetString(argument.Span).ToUpperInvariant();

    public static string Text(ReadOnlyMemory<byte> argument) => Encoding.UTF8.GetString(argument.Span);

    public static Outcome<BucketKey> Key(BucketName bucket, ReadOnlyMemory<byte> argument) =>
        Core.Identity.Key.TryCreate(argument, out var key, out var wrong)
            ? new BucketKey(bucket, key)
            : Problem.Wrong($"{wrong} Nothing was changed.");

    public static RespReply.Error WrongNumber(string name) => Replies.Of(CommandErrors.WrongNumber(name));

    /// <summary>Returns the error for a value over the size limit, or null.</summary>
    public static RespReply.Error? TooLarge(long bytes, long most) =>
        bytes <= most ? null : Replies.Of(CommandErrors.TooLarge(bytes, most));

    public static RespReply.Error Error(Problem problem) => new(problem.Code, problem.Text);

    public static RespReply Integer(long value) => value switch
    {
        0 => RespReply.Zero,
        1 => RespReply.One,
        _ => new RespReply.Integer(value),
    };
}
