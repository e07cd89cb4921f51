namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>Valkey with an append-only file that each server syncs for every write.</summary>
internal sealed class ValkeyPeer(PeerServers servers, RequestsPlan plan) : RespPeer(servers, plan)
{
    public static readonly string[] Settings =
        ["--appendonly", "yes", "--appendfsync", "always", "--save", "", "--repl-diskless-sync-delay", "0"];

    /// <summary>With large values, the default limit could disconnect the replica that WAIT does not wait for.</summary>
    public override void Start() => StartLikeRedis([.. Settings, "--client-output-buffer-limit", "replica 0 0 0"]);

    public override IReadOnlyList<Contender> Prepare()
    {
        var contender = Waiting();
        contender.Subject.WriteEachKey(CommandTemplate.Set);
        contender.Subject.WarmUp([WithWait(Workload.Concurrent)], Math.Min(Plan.WarmUp, 1));
        return [contender];
    }

    /// <summary>For loads that send `WAIT 1 0` with each write.</summary>
    public Contender Waiting()
    {
        var subject = NewSubject();
        const string Writes = "the primary has synced it, and one of two replicas has received it "
            + "(`appendfsync always`, `WAIT 1 0`)";
        return new(subject, Writes, PrimaryReads) { Measure = load => subject.Measure(WithWait(load)) };
    }

    /// <summary>For programs that cannot send WAIT.</summary>
    public Contender NotWaiting() =>
        new(NewSubject(), "only the primary has synced it (`appendfsync always`). Two replicas follow later", PrimaryReads);

    /// <summary>A rewrite runs in a child process, and would take CPU time from the next measurement.</summary>
    public void AwaitRewrites()
    {
        for (var server = 0; server < PeerServers.Count; server++)
            UntilReplyHas(server, "aof_rewrite_in_progress:0", "INFO", "persistence");
    }

    private static Workload WithWait(Workload load) => load with { Write = load.Write.AndWait(timeoutMilliseconds: 0) };
}
