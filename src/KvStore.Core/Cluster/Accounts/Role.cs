namespace KvStore.Core.Accounts;

/// <summary>What an account may do. Each role includes the ones before it.</summary>
internal enum Role : byte
{
    /// <summary>Reads keys, subscribes to channels, and sees the cluster's status.</summary>
    Read = 1,

    /// <summary>Also changes keys and publishes messages.</summary>
    Write = 2,

    /// <summary>Also changes the cluster, its buckets and its accounts. Patterns do not apply.</summary>
    Admin = 3,
}

/// <summary>The names of the roles in commands, JSON and messages.</summary>
internal static class RoleNames
{
    public static string Name(this Role role) => role switch
    {
        Role.Read => "read",
        Role.Write => "write",
        _ => "admin",
    };

    /// <summary>Returns the role with this name, or null.</summary>
    public static Role? Parse(string? name) => name switch
    {
        "read" => Role.Read,
        "write" => Role.Write,
        "admin" => Role.Admin,
        _ => null,
    };
}
