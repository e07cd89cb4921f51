using KvStore.Core.Identity;
using KvStore.Core.Strong;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Keeps the keyspace events and messages of the parts that this leader has prepared, and publishes them at their commit. Any
/// leader announces the changed keys. Owned by a <see cref="ClientCalls"/>.
/// </summary>
internal sealed class PartEffects(RequestContext context)
{
    /// <summary>As many as a partition can hold. The oldest are then those that another leader has finished.</summary>
    private const int MaxParts = 2048;

    private readonly List<(RequestId Transaction, int Round, ulong Stamp, CommandEffects Effects)> _prepared = [];

    public void OnPrepared(StrongPart.Prepared part)
    {
        if (part.OfCommands is not ReplyWithEffects ran) return;
        if (_prepared.Count == MaxParts) _prepared.RemoveAt(0);
        _prepared.Add((part.Step.Transaction, part.Step.Round, part.Stamp, ran.Effects));
    }

    public void OnFinished(ClientProtocol.ILeaderRequest request, StrongFinish.Finished finished)
    {
        foreach (var (key, exists, version) in finished.Changed)
            context.Announcements.OnAcknowledged(request.Key with { Key = key }, exists, version, request.Request);
        var step = finished.Step;
        for (var i = _prepared.Count - 1; i >= 0; i--)
        {
            var part = _prepared[i];
            if (part.Transaction != step.Transaction || part.Round > step.Round) continue;
            _prepared.RemoveAt(i);
            if (step.Decision.Commits(part.Stamp)) context.OnAcknowledged(request.Key.Bucket, part.Effects);
        }
    }

    /// <summary>Called when the log has no reservations.</summary>
    public void Clear() => _prepared.Clear();
}
