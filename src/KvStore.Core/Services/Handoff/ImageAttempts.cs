using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Handoff;

/// <summary>
/// Decides which source a future primary asks for an image next, and when it does without one. Not thread-safe.
/// </summary>
internal sealed class ImageAttempts
{
    /// <summary>The number of transfers that may fail. Each has cost up to the whole image.</summary>
    public const int MaxFailures = 4;

    /// <summary>
    /// The number of requests that may be declined. A source declines while it lacks the ring or rebuilds its hash tree, and the
    /// pauses add up to about a minute.
    /// </summary>
    public const int MaxDeclines = 40;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private int _failures;
    private int _declines;

    /// <summary>The time to wait before the next attempt. It doubles with each one.</summary>
    public TimeSpan Pause => TimeSpan.FromTicks(Math.Min(LongestPause.Ticks, FirstPause.Ticks << Math.Min(Attempts, 16)));

    private int Attempts => _failures + _declines;

    /// <summary>Returns the next source in turn, or null if the move should go on without an image.</summary>
    public NodeId? NextOf(ImmutableArray<NodeId> sources)
    {
        var isExhausted = _failures >= MaxFailures || _declines >= MaxDeclines;
        return isExhausted || sources.IsEmpty ? null : sources[Attempts % sources.Length];
    }

    public void OnDeclined() => _declines++;

    public void OnFailed() => _failures++;
}
