using KvStore.Core.Accounts;

namespace KvStore.Redis.Server.Accounts;

/// <summary>
/// Recognizes the rules that allow exactly what a role allows. Redis's categories do not: the role read includes scripts and
/// SELECT, for example, and <c>+@read</c> does not.
/// </summary>
internal static class RoleRules
{
    /// <summary>Returns the role that rights with commands stand for, or null.</summary>
    public static Role? RoleOf(Rights rights)
    {
        if (rights.Next is not null || StoredRules.OneWayKeys(rights).Any()) return null;
        return rights.Commands!.Rules.ToArray() switch
        {
            ["+@all"] when rights.HasAllPatterns => Role.Admin,
            ["-@all", CommandSet.WriteRole] => Role.Write,
            ["-@all", CommandSet.ReadRole] => Role.Read,
            _ => null,
        };
    }
}
