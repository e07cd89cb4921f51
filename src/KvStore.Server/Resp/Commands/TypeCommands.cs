using KvStore.Commands;

namespace KvStore.Server.Resp.Commands;

/// <summary>
/// Builds the RESP definitions of the <see cref="CommandTable"/> commands that declare a summary and traits, mainly those on
/// hashes, lists, sets and sorted sets.
/// </summary>
internal static class TypeCommands
{
    public static IEnumerable<RespCommandInfo> All(KeyAccess keys) =>
        from command in CommandTable.All
        where command is { About: not null, Name: not ("KV.MEMBERS" or RestoreCommands.Restore) }
        select Describe(command, keys);

    public static RespCommandInfo Describe(CommandDefinition command, KeyAccess keys)
    {
        var about = command.About!;
        var reads = about.Traits.HasFlag(CommandTraits.Reads);
        var flags = (reads ? CommandFlags.ReadOnly : CommandFlags.Write)
            | (about.Traits.HasFlag(CommandTraits.Fast) ? CommandFlags.Fast : CommandFlags.None);
        var hasSeveral = command.MovableKeys is not null || command.Keys.First != command.Keys.Last;
        var summary = hasSeveral
            ? $"{about.Summary} The keys must be colocated; a strong bucket allows only one key." : about.Summary;
        return new RespCommandInfo(
            command.Name, command.Arity, command.Keys, flags, reads ? RedisCompatibility.Exact
                : RedisCompatibility.Eventual, RedisCompatibility.Exact, summary, keys.Run)
        {
            Resolve = KeyAccess.AsSent,
            About = about,
            MovableKeys = command.MovableKeys,
        };
    }
}
