using KvStore.Core.Latches;
using KvStore.Core.Placement;
using static KvStore.Redis.Server.Ordering.CommandScope;

namespace KvStore.Redis.Server.Ordering;

/// <summary>A command that has been read, with all that is needed to start it later.</summary>
internal sealed class QueuedCommand(PipelinedCommand command, RespCommandInfo info, in RespRequest request, CommandScope scope)
{
    public PipelinedCommand Command => command;

    public RespCommandInfo Info => info;

    public RespRequest Request { get; set; } = request;

    public CommandScope Scope => scope;

    /// <summary>The number of requests that it counts as for admission.</summary>
    public int Cost { get; init; }

    /// <summary>Whether it may be admitted ahead of the pipelines that wait.</summary>
    public bool IsSingle { get; init; }

    /// <summary>Whether input has arrived behind it, which may not have been queued yet.</summary>
    public bool HasMoreInput { get; init; }

    /// <summary>Whether it can be sent in one request with other commands on its key.</summary>
    public bool MayShareRequest { get; init; }

    /// <summary>For a command that the connection's reader runs itself, completes when it may. Otherwise null.</summary>
    public TaskCompletionSource? Turn { get; init; }

    public int KeyCount => scope.Reach == Extent.FirstArgument ? 1 : scope.Keys.Count;

    public ReadOnlySpan<byte> KeyAt(int index) =>
        scope.Reach == Extent.FirstArgument ? Request.Arguments[0].Span : scope.Keys[index].Span;

    /// <summary>Whether a later command must wait for the end of this one. It compares only their first keys.</summary>
    public bool MustPrecede(QueuedCommand next)
    {
        if (MayShareRequest && next.MayShareRequest) return false;
        if (scope.Reach != Extent.Tags && next.Scope.Reach != Extent.Tags)
            return !(scope.OnlyReads && next.Scope.OnlyReads) && KeyAt(0).SequenceEqual(next.KeyAt(0));
        return HashSlot.TagOf(KeyAt(0)).SequenceEqual(HashSlot.TagOf(next.KeyAt(0)));
    }

    public void Execute() => command.Execute(info, Request);

    public void AddLatchesTo(List<LatchKey> latches)
    {
        var bucket = Request.Bucket;
        if (scope.Reach is Extent.Bucket or Extent.Listing)
        {
            var onlyReads = scope.OnlyReads || scope.Reach == Extent.Listing;
            latches.Add((onlyReads ? LatchKey.OfWritingRuns(bucket) : LatchKey.OfRuns(bucket)).AsExclusive());
            return;
        }

        for (var i = 0; i < KeyCount; i++) latches.Add(LatchKey.Of(bucket, KeyAt(i), isExclusive: !scope.OnlyReads));
    }
}
