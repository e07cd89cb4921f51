using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands;

/// <summary>Says which commands count as a use of their keys, which delays their eviction.</summary>
internal static class KeyUseRule
{
    /// <summary>Whether a command only inspects its keys, as in Redis, or exports them.</summary>
    public static bool IsInspection(string name) =>
        name is "EXISTS" or "TYPE" or "TTL" or "PTTL" or "EXPIRETIME" or "PEXPIRETIME" or "OBJECT" or "MEMORY"
            or ExportPage.Command or ExportPage.IdCommand or ExportPage.NamedCommand or ReadMark.Name;

    /// <summary>A transaction or a sequence uses all its keys, unless it only inspects them.</summary>
    public static bool IsInspection(ParsedCommand command, string name) => command switch
    {
        Transaction all => all.Commands.All(step => IsInspection(step.Invocation.Name)),
        CommandSequence sequence => sequence.Commands.All(step => IsInspection(step.Invocation.Name)),
        _ => IsInspection(name),
    };
}
