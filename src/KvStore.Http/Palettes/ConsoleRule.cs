using System.Collections.Frozen;
using KvStore.Core.Accounts;

namespace KvStore.Http.Palettes;

/// <summary>
/// What a console command needs. <see cref="KvHandler"/> also checks the bucket and the key of a command that names them.
/// </summary>
/// <param name="Role">The least role.</param>
/// <param name="IsChange">Whether it is an administrative change, which the audit log records.</param>
internal sealed record ConsoleRule(Role Role, bool IsChange = false)
{
    private static readonly ConsoleRule Read = new(Role.Read), Write = new(Role.Write), Admin = new(Role.Admin);
    private static readonly ConsoleRule Change = new(Role.Admin, IsChange: true);

    private static readonly FrozenDictionary<string, ConsoleRule> BuiltIn = new (ConsoleRule Rule, string Palette, string Names)[]
    {
        (Read, "kv", "status ring locate transfers hints anti-entropy links buckets get sites"),
        (Write, "kv", "put delete"),
        (Admin, "kv", "explain plan"),
        (Change, "kv", "repair leave remove replace commit cancel clear set-sites sites-off"),
        (Read, "journal", "list ids tags events tail snapshots"),
        (Read, "cluster", "show status leader"),
        (Change, "cluster", "join leave down down-unreachable"),
        (Read, "cluster-sharding", "list-regions region-stats"),
        (Admin, "remote", "show tail"),
        (Read, "actor", "system"),
        (Admin, "actor", "hierarchy"),
        (Admin, "log", "peek tail"),
        (Change, "log", "append"),
        (Read, "uptime", "show"),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create($"{row.Palette} {name}", row.Rule)))
        .ToFrozenDictionary();

    /// <summary>The rule of every command in an application's own palettes, whose effects are unknown.</summary>
    public static ConsoleRule OfApplication => Change;

    /// <summary>Returns the rule of a built-in command, such as <c>kv status</c>; null if it has none.</summary>
    public static ConsoleRule? Of(string command) => BuiltIn.GetValueOrDefault(command);
}
