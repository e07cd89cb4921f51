using KvStore.Core.Identity;

namespace KvStore.Client.Requests;

/// <summary>An action that a <see cref="RequestRun"/> requests.</summary>
internal abstract record RunEffect
{
    /// <summary>Sends the request to a node, with a time budget and the time from which it must not start.</summary>
    public sealed record Send(NodeId Node, TimeSpan Budget, TimeSpan StartBy) : RunEffect;

    /// <summary>Ends the run with the deciding reply, or null if there was none.</summary>
    public sealed record Finish(ReplyVerdict? Last) : RunEffect;
}
