using KvStore.Commands;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Wire;

namespace KvStore.Server.Keys;

/// <summary>
/// Keys in buckets that are not strong. If a key has siblings (concurrent versions), a read returns the latest one and increments
/// a conflict metric.
/// </summary>
internal sealed class EventualKeys(KeyValueGateway gateway, ConflictPolicy policy, ListenerMetrics metrics) : IKeySpace
{
    public Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled) => Read(gateway.Get(key), cancelled);

    public Task<Outcome<KeyValue>> ReadMonotonic(BucketKey key, CancellationToken cancelled) =>
        Read(gateway.Get(key) with { Monotonic = true }, cancelled);

    /// <summary>
    /// Runs a command. Read-modify-write commands and commands on collections run on the key's leader. The others are evaluated
    /// on this node: a read uses the result of a quorum read, and an unconditional write, such as a plain SET, becomes a quorum
    /// write.
    /// </summary>
    public async Task<Outcome<Reply>> Run(BucketKey key, KeyCommand command, Invocation invocation, CancellationToken cancelled)
    {
        if (command.Access == AccessMode.Updates || command.ReadsMembers)
            return Problems.OfCommand(await gateway.Run(key, invocation, cancelled), command.IsRead);
        if (command.Access == AccessMode.Reads)
        {
            var answer = await gateway.Ask(gateway.Get(key), cancelled);
            if (answer is not ClientProtocol.GetDone { Result: GetResult.Done } done) return Problems.OfRead(answer);
            var at = gateway.CurrentContext();
            return command.Run(Show(done.State, at.Now), at).Answer;
        }
        var decision = command.Run(KeyValue.Nothing, gateway.CurrentContext());
        if (decision.Change is not { } change) return decision.Answer;
        var after = change.After(KeyValue.Nothing);
        var put = gateway.Put(key, after.BytesOrNull) with { ExpiresAt = after.ExpiresAt };
        return Problems.OfWrite(await gateway.Ask(put, cancelled), isRepeatable: true) is { } problem ? problem : decision.Answer;
    }

    private async Task<Outcome<KeyValue>> Read(ClientProtocol.Get get, CancellationToken cancelled)
    {
        var answer = await gateway.Ask(get, cancelled);
        return answer is ClientProtocol.GetDone { Result: GetResult.Done } done
            ? Show(done.State, gateway.CurrentContext().Now) with { Stamp = ObjectView.StampOf(done.State) }
            : Problems.OfRead(answer);
    }

    private KeyValue Show(SiblingSet state, long now)
    {
        var held = KeyValue.Of(state, policy, now, out var hidden);
        if (hidden > 0) metrics.SiblingsHidden.Add(1);
        return held;
    }
}
