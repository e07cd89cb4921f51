using KvStore.Core.RollingUpgrade;

namespace KvStore.Redis.Commands.Strings;

/// <summary>
/// <c>KV.INCREMENT key amount</c>: INCRBY for HTTP and the .NET client. When the latest sibling has expired, Redis clients see no
/// value, but these two still show the earlier ones. An increment from 0 would discard those, so it is refused.
/// </summary>
internal static class CheckedIncrement
{
    public const string Name = "KV.INCREMENT";

    public static readonly Reply.Error HiddenValue = new(
        "ERR", "the latest value of the key has expired, but an earlier sibling has not. Put a value with the context of a read");

    /// <summary>Returns the increment that the nodes of a cluster version understand.</summary>
    public static Invocation Of(ReadOnlyMemory<byte> key, long amount, int level) =>
        new(Version7.ChecksIncrements(level) ? Name : "INCRBY", [key, ArgumentParser.OfInteger(amount)]);
}
