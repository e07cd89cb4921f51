using System.Net;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>
/// A MongoDB replica set. No read concern equals a quorum read, so it is measured with the next weaker and the next stronger one.
/// </summary>
internal sealed class MongoPeer(PeerServers servers, RequestsPlan plan) : Peer(servers, plan)
{
    private const string SetName = "bench";
    private const string Writes = "two of three members have synced it (`w: majority`, `j: true`)";
    private const byte SecondaryState = 2;

    public override void Start()
    {
        Servers.Start((endpoint, folder) =>
        [
            "--replSet", SetName, "--bind_ip", $"{endpoint.Address}", "--port", $"{endpoint.Port}", "--dbpath", folder,
            "--nounixsocket", "--quiet",
        ]);
        for (var server = 0; server < PeerServers.Count; server++) UntilSucceeds(server, ("ping", 1));
        // Only the first member can be elected, so the load never has to look for the primary.
        object[] members =
        [
            .. Servers.Endpoints.Select((endpoint, id) =>
                Bson.Document(("_id", id), ("host", $"{endpoint}"), ("priority", id == 0 ? 1 : 0))),
        ];
        UntilSucceeds(0, ("replSetInitiate", Bson.Document(("_id", SetName), ("members", members))));
        // This saves the wait for the election timeout.
        UntilSucceeds(0, ("replSetStepUp", 1));
        Servers.Until(0, IsWritable, "has a primary");
        Servers.Until(0, _ => HasBothReplicas(), "has two secondaries");
    }

    public override IReadOnlyList<Contender> Prepare()
    {
        var load = new MongoLoad(NewSubject(), Plan.Keys, "majority");
        load.WriteEachKey();
        load.Measure(Workload.Concurrent, Math.Min(Plan.WarmUp, 2));
        return
        [
            Reading("majority", "asks only the primary, for data that a majority has. A deposed primary can miss writes"),
            Reading("linearizable", "the primary confirms its role with a majority, and sees every acknowledged write"),
        ];
    }

    protected override bool HasBothReplicas()
    {
        using var connection = new MongoConnection(Servers.Primary);
        connection.Call(MongoConnection.Message("admin", ("replSetGetStatus", 1)));
        var members = Bson.Find(connection.Reply, "members"u8);
        return IsSecondary(Bson.Find(members, "1"u8)) && IsSecondary(Bson.Find(members, "2"u8));
    }

    private static bool IsSecondary(ReadOnlySpan<byte> member) => Bson.Find(member, "state"u8) is [SecondaryState, ..];

    private static bool IsWritable(IPEndPoint endpoint)
    {
        using var connection = new MongoConnection(endpoint);
        connection.Call(MongoConnection.Message("admin", ("hello", 1)));
        return Bson.Find(connection.Reply, "isWritablePrimary"u8) is [1];
    }

    private Contender Reading(string readConcern, string guarantee)
    {
        var subject = NewSubject($", `{readConcern}` reads");
        var load = new MongoLoad(subject, Plan.Keys, readConcern);
        return new(subject, Writes, guarantee) { Measure = workload => load.Measure(workload, Plan.Seconds) };
    }

    private void UntilSucceeds(int server, (string Name, object Value) command) => Servers.Until(
        server,
        endpoint =>
        {
            using var connection = new MongoConnection(endpoint);
            return connection.Call(MongoConnection.Message("admin", command));
        },
        $"accepts {command.Name}");
}
