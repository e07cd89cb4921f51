using System.Globalization;
using KvStore.Commands;

namespace KvStore.Server.Resp.Commands;

/// <summary>INFO: what the door knows, and the count of the connection's bucket if the cluster gives it in time.</summary>
internal static class InfoCommand
{
    /// <summary>Clients ask for all sections when they connect, and must not be held up by nodes that are silent.</summary>
    private static readonly TimeSpan InPassing = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan AskedByName = TimeSpan.FromSeconds(2);

    public static RespCommandInfo Of(RespDoor door) => new(
        "INFO", -1, KeyRange.None, CommandFlags.None, Fidelity.Exact, Fidelity.Exact,
        "What the node says of itself, and about how many keys the bucket has.", request => Execute(door, request));

    private static async ValueTask<RespAnswer> Execute(RespDoor door, RespRequest request)
    {
        var wanted = request.Arguments.Select(Arguments.Word).ToHashSet();
        var (counting, isNamed) = (door.Spaces.Counting, wanted.Contains("KEYSPACE"));
        if (!(isNamed || RespDoor.IsEverything(wanted)) || !counting.IsOffered) return door.Info(request.Session, wanted);
        return door.Info(request.Session, wanted, await counting.Estimate(request.Bucket, isNamed ? AskedByName : InPassing, request.Session.Share()) switch
        {
            null => null,
            { Keys: 0 } => [],
            { } tally => [("db0", string.Create(CultureInfo.InvariantCulture, $"keys={tally.Keys},expires={tally.Expiring},avg_ttl=0"))],
        });
    }
}
