using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using static KvStore.Wire.PauseProtocol;

namespace KvStore.Ports.Transactions;

/// <summary>
/// One script's pause of writes at all reachable nodes. Each method returns whether the pause has been in force at all of them
/// since it began. <see cref="Renew"/> may run beside the other methods.
/// </summary>
internal sealed class ClusterPause
{
    /// <summary>Shorter than a write can wait, so that one silent node does not make the paused writes fail.</summary>
    private static readonly TimeSpan RepliesWithin = TimeSpan.FromSeconds(2);

    private readonly KeyValueGateway _gateway;
    private readonly BucketName _bucket;
    private readonly RequestId _id;
    private readonly List<IActorRef> _actors = [];
    private readonly ImmutableArray<NodeId> _nodes = [];
    private readonly HashSet<ReadOnlyMemory<byte>> _patterns = new(BytesComparer.Instance);
    private volatile bool _hasBegun;

    public ClusterPause(KeyValueGateway gateway, Ring ring, BucketName bucket)
    {
        _gateway = gateway;
        _bucket = bucket;
        _id = gateway.NextRequest();
        if (!Version7.PausesWrites(ring.Level)) return;
        foreach (var member in ring.Members)
        {
            if (gateway.PausesOf(member.Id) is not { } actor) continue;
            _actors.Add(actor);
            _nodes = _nodes.Add(member.Id);
        }
    }

    /// <summary>Pauses the writes that could change which keys match a pattern, and waits for those in flight.</summary>
    public Task<bool> Cover(ReadOnlyMemory<byte> pattern)
    {
        if (!_patterns.Add(pattern)) return Task.FromResult(true);
        var covered = AskAll(_hasBegun ? Step.Extend : Step.Begin, pattern);
        _hasBegun = true;
        return covered;
    }

    public Task<bool> Renew() => _hasBegun ? AskAll(Step.Renew, pattern: default) : Task.FromResult(true);

    public Task<bool> End() => _hasBegun ? AskAll(Step.End, pattern: default) : Task.FromResult(true);

    private async Task<bool> AskAll(Step step, ReadOnlyMemory<byte> pattern)
    {
        var message = new PauseWrites(_id, step, _bucket, _nodes, pattern);
        var replies = await Task.WhenAll(_actors.Select(actor => Ask(actor, message)));
        return Array.TrueForAll(replies, static isIntact => isIntact);
    }

    private async Task<bool> Ask(IActorRef actor, PauseWrites message)
    {
        try
        {
            return await _gateway.Time.Ask<object>(actor, message, RepliesWithin) is PauseChecked { IsIntact: true };
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
