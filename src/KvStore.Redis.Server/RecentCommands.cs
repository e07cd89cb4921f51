using KvStore.Redis.Server.Statistics;

namespace KvStore.Redis.Server;

/// <summary>
/// Finds a command's entry and statistics. A connection repeats a few commands, and <see cref="CommandName"/> returns the same
/// string for each, so comparing references replaces two hash lookups. Owned by the connection's reader.
/// </summary>
internal sealed class RecentCommands(RespCommandTable commands, RespStatistics statistics)
{
    private readonly (string Name, RespCommandInfo Info, CommandStatistics Statistics)[] _recent =
        new (string, RespCommandInfo, CommandStatistics)[4];

    private int _newest;

    /// <summary>Returns nulls for an unknown command.</summary>
    public (RespCommandInfo? Info, CommandStatistics? Statistics) Find(RespCommand command)
    {
        foreach (var recent in _recent)
        {
            if (ReferenceEquals(recent.Name, command.Name)) return (recent.Info, recent.Statistics);
        }
        if (commands.Find(command.Name) is not { } info) return default;
        var counters = statistics.Of(info, command.Arguments);
        if (info.Subcommands.IsEmpty) _recent[_newest = (_newest + 1) % _recent.Length] = (command.Name, info, counters);
        return (info, counters);
    }
}
