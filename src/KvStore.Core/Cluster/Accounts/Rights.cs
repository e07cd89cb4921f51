using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Accounts;

/// <summary>
/// A role or a set of commands, and the buckets, keys and channels to which it applies. Immutable.
/// <para>Invariant: only rights with <see cref="Commands"/> have selectors or one-way keys, and their role is not admin.</para>
/// </summary>
/// <param name="Role">The role. An admin is not limited by the patterns.</param>
/// <param name="Buckets">The patterns of bucket names.</param>
/// <param name="Keys">The patterns of keys, which apply in each of those buckets.</param>
/// <param name="Channels">The patterns of pub/sub channels.</param>
internal sealed record Rights(Role Role, PatternSet Buckets, PatternSet Keys, PatternSet Channels)
{
    public static readonly Rights All = Of(Role.Admin);

    /// <summary>The rights of a revoked login: no request passes, because every request needs at least the read role.</summary>
    public static readonly Rights None = new(default, PatternSet.None, PatternSet.None, PatternSet.None);

    public static readonly Rights EmptySelector = None with { Commands = CommandSet.None };

    /// <summary>The commands that may run; null if the role decides.</summary>
    public CommandSet? Commands { get; init; }

    /// <summary>Further keys, which may only be read.</summary>
    public PatternSet ReadKeys { get; init; } = PatternSet.None;

    /// <summary>Further keys, which may only be written.</summary>
    public PatternSet WriteKeys { get; init; } = PatternSet.None;

    /// <summary>The next selector: other commands with their own keys and channels. Its role and buckets are unused.</summary>
    public Rights? Next { get; init; }

    public IEnumerable<Rights> Selectors
    {
        get
        {
            for (var selector = Next; selector is not null; selector = selector.Next) yield return selector;
        }
    }

    public bool HasAllPatterns => Buckets.IsAll && Keys.IsAll && Channels.IsAll;

    /// <summary>Whether every command on data may run on every key and channel, so that it needs no check.</summary>
    public bool IsUnrestricted => Commands is null && Allows(Access.ToEverything(Role.Write));

    public bool ManagesAccounts => Allows(Access.Of(Role.Admin).As("ACL|SETUSER"));

    /// <summary>Returns a role without patterns.</summary>
    public static Rights Of(Role role) => new(role, PatternSet.All, PatternSet.All, PatternSet.All);

    /// <summary>Sets the commands, and the role that summarizes them and the selectors.</summary>
    public Rights With(CommandSet commands) => this with
    {
        Commands = commands,
        Role = commands.Writes || Selectors.Any(selector => selector.Commands!.Writes) ? Role.Write : Role.Read,
    };

    public bool Allows(Access access) => Check(access) == Denial.None;

    /// <summary>The rule that decides for every port.</summary>
    public Denial Check(Access access)
    {
        if (Role == Role.Admin) return Denial.None;
        var closest = CheckWith(this, access);
        for (var selector = Next; selector is not null && closest != Denial.None; selector = selector.Next)
        {
            var denial = CheckWith(selector, access);
            if (denial == Denial.None || denial > closest) closest = denial;
        }
        return closest;
    }

    /// <summary>Decides by these rights without their selectors, or by one selector alone.</summary>
    public Denial CheckWith(Rights selector, Access access)
    {
        var use = access.Role == Role.Read ? KeyUse.Read : KeyUse.Write;
        var command = default(NamedCommand);
        if (selector.Commands is { } commands && access.Command is { } name)
        {
            command = NamedCommand.Find(name, access.FirstArgument);
            var isUnlimited = Buckets.IsAll && selector.Keys.IsAll && selector.Channels.IsAll;
            if (command is null || !commands.Allows(command, access.FirstArgument, access.Role, isUnlimited)) return Denial.Role;
            use = command.FirstKey;
        }
        else if (Role < access.Role) return Denial.Role;
        return access.Scope switch
        {
            AccessScope.None => Denial.None,
            AccessScope.Channel => selector.Channels.Matches(access.Name) ? Denial.None : Denial.Channel,
            AccessScope.ChannelPattern => selector.Channels.Covers(access.Name) ? Denial.None : Denial.Channel,
            AccessScope.Everything => !Buckets.IsAll ? Denial.Bucket
                : !selector.Keys.IsAll ? Denial.Key
                : !selector.Channels.IsAll ? Denial.Channel
                : Denial.None,
            _ when !Buckets.Matches(access.Bucket) => Denial.Bucket,
            // Commands on the keys that hold the libraries would bypass the rules for FUNCTION.
            _ when Commands is not null && access.Bucket == FunctionBucket.Name && command?.Parent != "FUNCTION" => Denial.Bucket,
            _ when command is { Name: not ("FLUSHALL" or "SYNC") } && !MaySelect(access.Bucket) => Denial.Bucket,
            AccessScope.Bucket => Denial.None,
            AccessScope.Key => selector.HasKey(access.Name, use) ? Denial.None : Denial.Key,
            _ => selector.Keys.IsAll || Covers(selector.ReadKeys.IsAll, selector.WriteKeys.IsAll, use) ? Denial.None : Denial.Key,
        };
    }

    /// <summary>Whether the patterns allow a use of a key, without regard to further selectors.</summary>
    public bool HasKey(ReadOnlySpan<byte> key, KeyUse use) =>
        Keys.Matches(key) || Covers(ReadKeys.Matches(key), WriteKeys.Matches(key), use);

    /// <summary>Returns the error message for a request that these rights refuse, or null if they allow it.</summary>
    public string? Refusal(string account, Access access)
    {
        var denial = Check(access);
        if (denial == Denial.None) return null;
        var reason = (denial, access.Scope) switch
        {
            (Denial.Role, _) when Commands is not null && access.Command is { } command =>
                $"does not have the right +{command.ToLowerInvariant()}",
            (Denial.Role, _) when access is { Role: Role.Admin, Command: not null } =>
                "does not have the role admin, or the right to manage tables (kv account alter --manage-tables)",
            (Denial.Role, _) => $"does not have the role {access.Role.Name()}",
            (_, AccessScope.Everything) => "is limited by patterns, and this request needs every bucket, key and channel",
            (Denial.Bucket, _) => $"may not use bucket '{access.Bucket}'",
            (Denial.Key, AccessScope.Key) => $"may not use this key of bucket '{access.Bucket}'",
            (Denial.Key, _) => $"may use only some keys of bucket '{access.Bucket}', and this request needs all",
            _ => "may not use this channel",
        };
        return $"Account '{account}' {reason}. Nothing was changed. Use another account, or ask an admin for the right.";
    }

    /// <summary>Rules for SELECT confine an account to some databases, also where a request names its bucket.</summary>
    private bool MaySelect(BucketName bucket)
    {
        if (Databases.NumberOf(bucket) == 0) return true;
        Span<byte> number = stackalloc byte[2];
        var length = Encoding.ASCII.GetBytes(bucket.Value.AsSpan("db".Length), number);
        return Allows(Access.Of(Role.Read).As("SELECT", number[..length]));
    }

    private static bool Covers(bool reads, bool writes, KeyUse use) => use switch
    {
        KeyUse.None => reads || writes,
        KeyUse.Read => reads,
        KeyUse.Write => writes,
        _ => reads && writes,
    };
}

/// <summary>The part of an account's <see cref="Rights"/> that refuses a request.</summary>
internal enum Denial : byte
{
    /// <summary>The request is allowed.</summary>
    None,

    /// <summary>The role, or the rules for commands.</summary>
    Role,
    Bucket,
    Key,
    Channel,
}
