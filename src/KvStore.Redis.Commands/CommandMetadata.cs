using System.Collections.Immutable;

namespace KvStore.Redis.Commands;

/// <summary>Describes a command to the Redis listener, to COMMAND and to the manual. Immutable.</summary>
/// <param name="Name">The name in upper case.</param>
/// <param name="Arity">The number of arguments including the name, as in Redis; -n means at least n.</param>
/// <param name="Keys">The positions of the key arguments.</param>
/// <param name="Flags">The command's properties.</param>
/// <param name="Group">The group in COMMAND DOCS.</param>
/// <param name="Summary">A one-line description.</param>
internal record CommandMetadata(string Name, int Arity, KeyPositions Keys, CommandFlags Flags, string Group, string Summary)
{
    /// <summary>Finds the keys if their positions depend on other arguments; otherwise null.</summary>
    public FindKeys? MovableKeys { get; init; }

    /// <summary>
    /// For a command with <see cref="CommandFlags.UsesColocatedKeys"/>, whether these arguments rule out undeclared keys; null if
    /// none do.
    /// </summary>
    public Func<IReadOnlyList<ReadOnlyMemory<byte>>, bool>? UsesOnlyDeclaredKeys { get; init; }

    /// <summary>The compatibility in sibling and last-writer-wins buckets. By default, a write is eventual.</summary>
    public RedisCompatibility InEventual { get; init; } =
        (Flags & (CommandFlags.Stores | CommandFlags.Removes)) != 0 ? RedisCompatibility.Eventual : RedisCompatibility.Exact;

    /// <summary>The compatibility in strong buckets.</summary>
    public RedisCompatibility InStrong { get; init; } = RedisCompatibility.Exact;

    /// <summary>Null unless the command is available only without certain options.</summary>
    public MajorityOptions? MajorityOptions { get; init; }

    /// <summary>The <see cref="CommandTips"/>, separated by spaces.</summary>
    public string Tips { get; init; } = "";

    public ImmutableArray<Subcommand> Subcommands { get; init; } = [];

    public bool IsWrite => Has(CommandFlags.Stores | CommandFlags.Removes);

    public bool HasMovableKeys => MovableKeys is not null || Has(CommandFlags.CountsKeys);

    public bool Has(CommandFlags flags) => (Flags & flags) != 0;

    /// <summary>Returns whether the command accepts this number of arguments, including its name.</summary>
    public bool Takes(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    public bool MayUseUndeclaredKeys(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        Has(CommandFlags.UsesColocatedKeys) && UsesOnlyDeclaredKeys?.Invoke(arguments) != true;

    /// <summary>Returns the keys as a range within a list. For most commands, that list is the arguments themselves.</summary>
    public (KeyPositions Range, IReadOnlyList<ReadOnlyMemory<byte>> Among) LocateKeys(
        IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        MovableKeys is { } find ? (KeyPositions.All, find(arguments))
        : Has(CommandFlags.CountsKeys) && ArgumentParser.TryInteger(arguments[1], out var count) && count > 0
            && count <= arguments.Count - 2
            ? (new KeyPositions(3, 2 + (int)count, 1), arguments)
        : (Keys, arguments);

    public IEnumerable<ReadOnlyMemory<byte>> KeysAmong(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var (range, among) = LocateKeys(arguments);
        return range.Of(among);
    }
}

/// <summary>Returns the keys among arguments of a valid count, or none if the arguments do not determine them.</summary>
internal delegate IReadOnlyList<ReadOnlyMemory<byte>> FindKeys(IReadOnlyList<ReadOnlyMemory<byte>> arguments);

/// <summary>A subcommand, which COMMAND, INFO and CLIENT LIST report under a name such as "client|list".</summary>
/// <param name="Name">The name in upper case, without that of the command.</param>
/// <param name="Arity">The number of arguments including both names; -n means at least n.</param>
/// <param name="Tips">The <see cref="CommandTips"/>, separated by spaces.</param>
internal sealed record Subcommand(string Name, int Arity, string Tips = "");

/// <summary>The tips of COMMAND INFO, by which cluster clients route a command and combine its replies.</summary>
internal static class CommandTips
{
    public const string Varies = "nondeterministic_output", OrderVaries = "nondeterministic_output_order";

    public const string AllShards = "request_policy:all_shards", AllNodes = "request_policy:all_nodes";

    public const string MultiShard = "request_policy:multi_shard", SpecialRequest = "request_policy:special";

    public const string AllSucceeded = "response_policy:all_succeeded", OneSucceeded = "response_policy:one_succeeded";

    public const string Sum = "response_policy:agg_sum", Minimum = "response_policy:agg_min";

    public const string LogicalAnd = "response_policy:agg_logical_and", SpecialResponse = "response_policy:special";
}
