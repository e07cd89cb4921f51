using System.Globalization;
using KvStore.Commands;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;

namespace KvStore.Server.Resp.Commands;

/// <summary>INFO: what the door knows, and the counts of the databases if the cluster gives them in time.</summary>
internal static class InfoCommand
{
    /// <summary>Clients ask for all sections when they connect, and must not be held up by nodes that are silent.</summary>
    private static readonly TimeSpan InPassing = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan AskedByName = TimeSpan.FromSeconds(2);

    public static RespCommandInfo Of(RespDoor door) => new(
        "INFO", -1, KeyRange.None, CommandFlags.None, Fidelity.Exact, Fidelity.Exact,
        "What the node says of itself, and about how many keys each database has.", request => Execute(door, request));

    private static async ValueTask<RespAnswer> Execute(RespDoor door, RespRequest request)
    {
        var wanted = request.Arguments.Select(Arguments.Word).ToHashSet();
        var (counting, isNamed) = (door.Spaces.Counting, wanted.Contains("KEYSPACE"));
        if (!(isNamed || RespDoor.IsEverything(wanted)) || !counting.IsOffered) return door.Info(request.Session, wanted);
        var (session, patience) = (request.Session, isNamed ? AskedByName : InPassing);
        var zero = session.Database == 0 ? request.Bucket : session.Bucket;
        var (own, others) = session.DatabasesIn(door.Spaces.Ring) > 1
            ? await counting.WithDatabases(zero, Databases.Names, patience)
            : (await counting.Estimate(zero, patience, session.Share()), []);
        // A line that is missing would say that the database is empty.
        if (own is null || others.Exists(database => database.Tally is null)) return door.Info(session, wanted);
        return door.Info(session, wanted, [.. Line("db0", own), .. others.SelectMany(database => Line(database.Name.Value, database.Tally))]);
    }

    private static (string, string)[] Line(string name, KeyTally? count) =>
        count is { Keys: > 0 } tally ? [(name, string.Create(CultureInfo.InvariantCulture, $"keys={tally.Keys},expires={tally.Expiring},avg_ttl=0"))] : [];
}
