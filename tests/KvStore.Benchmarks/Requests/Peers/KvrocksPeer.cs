namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>Kvrocks with a write-ahead log that each server syncs before it acknowledges a write.</summary>
internal sealed class KvrocksPeer(PeerServers servers, RequestsPlan plan) : RespPeer(servers, plan)
{
    private const int KeysInBatch = 1000;

    /// <summary>Without a timeout, a WAIT occasionally blocks its connection for good, and the load would never end.</summary>
    private const int WaitMilliseconds = 200;

    private const string Writes = "the primary and one of two replicas have synced it (`rocksdb.write_options.sync`, `WAIT 1`)";

    /// <summary>With group sync, a replica syncs once before each acknowledgment, and not once for each write.</summary>
    public override void Start() => StartLikeRedis(["--rocksdb.write_options.sync", "yes", "--replication-group-sync", "yes"]);

    public override IReadOnlyList<Contender> Prepare()
    {
        WriteEachKey();
        var subject = NewSubject();
        subject.WarmUp([WithWait(Workload.Concurrent)], Math.Min(Plan.WarmUp, 1));
        return [new(subject, Writes, PrimaryReads) { Measure = load => subject.Measure(WithWait(load)) }];
    }

    private static Workload WithWait(Workload load) => load with { Write = load.Write.AndWait(WaitMilliseconds) };

    /// <summary>Uses MSET, because each SET of a pipeline would wait for a sync of its own.</summary>
    private void WriteEachKey()
    {
        using var connection = new RespConnection(Servers.Primary);
        var value = new string('x', CommandTemplate.ValueBytes);
        foreach (var keys in Enumerable.Range(0, Plan.Keys).Chunk(KeysInBatch))
            connection.Require(["MSET", .. keys.SelectMany(key => new[] { $"key:{key:D8}", value })]);
    }
}
