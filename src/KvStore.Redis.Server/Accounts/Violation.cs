using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>The right that a command lacks, and its descriptions in Redis's words. Redis has none for a bucket.</summary>
/// <param name="Denial">The kind of right.</param>
/// <param name="Name">The bucket, key or channel; empty if the command itself is denied.</param>
internal sealed record Violation(Denial Denial, string Name)
{
    public static readonly Violation OfCommand = new(Denial.Role, "");

    /// <summary>The reason in ACL LOG.</summary>
    public string Reason => Denial switch
    {
        Denial.Bucket => "bucket",
        Denial.Key => "key",
        Denial.Channel => "channel",
        _ => "command",
    };

    /// <summary>The error in the reply to EXEC, for a command that was allowed when it was queued.</summary>
    public string AtExecution =>
        "ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
        + "This command is no longer allowed for the following reason: no permission to " + Denial switch
        {
            Denial.Role => "execute the command or subcommand",
            Denial.Channel => "access one of the channels used as arguments",
            _ => "touch the specified keys",
        };

    /// <summary>Returns null if the rights allow the access. One that needs all keys is a denial of its command.</summary>
    public static Violation? Of(Rights rights, Access access) => Of(rights.Check(access), access);

    public static Violation? Of(Denial denial, Access access) => denial switch
    {
        Denial.None => null,
        Denial.Bucket when access.Scope != AccessScope.Everything => new(Denial.Bucket, access.Bucket.Value),
        Denial.Role => OfCommand,
        _ when access.Scope is AccessScope.WholeBucket or AccessScope.Everything => OfCommand,
        _ => new(denial, Encoding.UTF8.GetString(access.Name[..Math.Min(access.Name.Length, Key.MaxLength)])),
    };

    public RespReply.Error Error(string account, string command) => Denial switch
    {
        Denial.Key => Replies.Of(CommandErrors.KeyDenied),
        Denial.Channel => Replies.Of(CommandErrors.ChannelDenied),
        Denial.Bucket => new RespReply.Error("NOPERM", $"No permissions to access the '{Name}' bucket"),
        _ => new RespReply.Error("NOPERM", Describe(account, command)),
    };

    /// <summary>Returns the reply to ACL DRYRUN.</summary>
    public string Describe(string account, string command) => Denial == Denial.Role
        ? $"User {account} has no permissions to run the '{command}' command"
        : $"User {account} has no permissions to access the '{Name}' {Reason}";
}
