using KvStore.Commands;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Wire;

namespace KvStore.Server.Keys;

/// <summary>
/// Keys in sibling and last-writer-wins buckets. If a key has siblings, a read returns the latest and counts a conflict.
/// </summary>
internal sealed class EventualKeys(KeyValueGateway gateway, ConflictPolicy policy, Func<Ring> ring, ListenerMetrics metrics)
    : IKeySpace
{
    public Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled) => Read(gateway.Get(key), cancelled);

    public Task<Outcome<KeyValue>> ReadMonotonic(BucketKey key, CancellationToken cancelled) =>
        Read(gateway.Get(key) with { Monotonic = true }, cancelled);

    /// <summary>
    /// Runs a command. An unconditional write, such as a plain SET, is evaluated here and sent as a quorum write.
    /// Read-modify-write commands and commands on collections run on the key's leader, its first reachable primary. If the
    /// cluster version does not support leaders yet, the former run here, and two nodes may act on the same value.
    /// </summary>
    public async Task<Outcome<Reply>> Run(BucketKey key, KeyCommand command, Invocation invocation, CancellationToken cancelled)
    {
        if ((command.Access == AccessMode.Updates || command.ReadsMembers) && ring().Level >= ClusterVersion.Commands)
            return Problems.OfCommand(await gateway.Run(key, invocation, cancelled), command.IsRead);
        ClientProtocol.GetDone? found = null;
        if (command.Access != AccessMode.Writes)
        {
            var answer = await gateway.Ask(
                gateway.Get(key) with { WantsContext = command.Access == AccessMode.Updates }, cancelled);
            if (answer is not ClientProtocol.GetDone { Result: GetResult.Done } done) return Problems.OfRead(answer);
            found = done;
        }
        var at = gateway.CurrentContext();
        var held = found is null ? KeyValue.Nothing : Show(found.State, at.Now);
        var decision = command.Run(held, at);
        if (decision.Change is not { } change) return decision.Answer;
        var after = change.After(held);
        var put = gateway.Put(key, after.BytesOrNull) with { ExpiresAt = after.ExpiresAt };
        if (found is not null) put = put with { Mode = WriteMode.WithContext, Context = found.Context };
        return Problems.OfWrite(await gateway.Ask(put, cancelled), command.Access == AccessMode.Writes) is { } problem
            ? problem
            : decision.Answer;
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
