namespace KvStore.Core.Accounts;

/// <summary>A role, and the buckets, keys and channels to which it applies. Immutable.</summary>
/// <param name="Role">The role. An admin is not limited by the patterns.</param>
/// <param name="Buckets">The patterns of bucket names.</param>
/// <param name="Keys">The patterns of keys, which apply in each of those buckets.</param>
/// <param name="Channels">The patterns of pub/sub channels.</param>
internal sealed record Rights(Role Role, PatternSet Buckets, PatternSet Keys, PatternSet Channels)
{
    public static readonly Rights All = Of(Role.Admin);

    /// <summary>The rights of a revoked login: no request passes, because every request needs at least the read role.</summary>
    public static readonly Rights None = new(default, PatternSet.None, PatternSet.None, PatternSet.None);

    /// <summary>Whether every key and channel may be read and written, so that a command's keys need no check.</summary>
    public bool IsUnrestricted => Allows(Access.ToEverything(Role.Write));

    /// <summary>Returns a role without patterns.</summary>
    public static Rights Of(Role role) => new(role, PatternSet.All, PatternSet.All, PatternSet.All);

    public bool Allows(Access access) => Check(access) == Denial.None;

    /// <summary>The rule that decides for every port.</summary>
    public Denial Check(Access access)
    {
        if (Role == Role.Admin) return Denial.None;
        if (Role < access.Role) return Denial.Role;
        return access.Scope switch
        {
            AccessScope.None => Denial.None,
            AccessScope.Channel => Channels.Matches(access.Name) ? Denial.None : Denial.Channel,
            AccessScope.ChannelPattern => Channels.Covers(access.Name) ? Denial.None : Denial.Channel,
            AccessScope.Everything =>
                !Buckets.IsAll ? Denial.Bucket : !Keys.IsAll ? Denial.Key : !Channels.IsAll ? Denial.Channel : Denial.None,
            _ when !Buckets.Matches(access.Bucket) => Denial.Bucket,
            AccessScope.Bucket => Denial.None,
            AccessScope.Key => Keys.Matches(access.Name) ? Denial.None : Denial.Key,
            _ => Keys.IsAll ? Denial.None : Denial.Key,
        };
    }

    /// <summary>Returns the error message for a request that these rights refuse, or null if they allow it.</summary>
    public string? Refusal(string account, Access access)
    {
        var denial = Check(access);
        if (denial == Denial.None) return null;
        var reason = (denial, access.Scope) switch
        {
            (Denial.Role, _) => $"does not have the role {access.Role.Name()}",
            (_, AccessScope.Everything) => "is limited by patterns, and this request needs every bucket, key and channel",
            (Denial.Bucket, _) => $"may not use bucket '{access.Bucket}'",
            (Denial.Key, AccessScope.Key) => $"may not use this key of bucket '{access.Bucket}'",
            (Denial.Key, _) => $"may use only some keys of bucket '{access.Bucket}', and this request needs all",
            _ => "may not use this channel",
        };
        return $"Account '{account}' {reason}. Nothing was changed. Use another account, or ask an admin for the right.";
    }
}

/// <summary>The part of an account's <see cref="Rights"/> that refuses a request.</summary>
internal enum Denial : byte
{
    /// <summary>The request is allowed.</summary>
    None,
    Role,
    Bucket,
    Key,
    Channel,
}
