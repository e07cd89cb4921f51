using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Links;

namespace KvStore.Core.Hints;

/// <summary>
/// Limits the deliveries in flight. A delivery to another site spends most of its time in the network, so it counts as a fraction
/// of one. Owned by a <see cref="HintTable"/>.
/// </summary>
internal sealed class HintWindows(HintOptions options)
{
    /// <summary>The limits of a round that has grown with the distance. They leave room on the link for requests.</summary>
    private const int MaxRoundHints = 2048, MaxRoundBytes = 6 << 20;

    private readonly Dictionary<NodeId, int> _inFlight = [];

    public Distances Distances { get; set; } = Distances.None;

    public bool IsFull => Free <= 0;

    private int Free => options.MaxInFlight - _inFlight.Sum(sent => (sent.Value + ScaleOf(sent.Key) - 1) / ScaleOf(sent.Key));

    public bool IsDistant(NodeId target) => ScaleOf(target) > 1;

    /// <summary>Returns the number of further deliveries that a target may get.</summary>
    public int RoomFor(NodeId target) => (int)Math.Clamp((long)Free * ScaleOf(target), 0, int.MaxValue);

    /// <summary>Whether one round of deliveries may have this size.</summary>
    public bool Fits(NodeId target, int hints, long bytes) =>
        hints <= options.MaxAsk || (hints <= options.MaxAsk * ScaleOf(target) && bytes <= MaxRoundBytes);

    /// <summary>Whether the next round for a distant target must wait for the one in flight.</summary>
    public bool IsBusy(NodeId target) => IsDistant(target) && _inFlight.GetValueOrDefault(target) >= options.MaxAsk;

    public void OnSent(NodeId target) => _inFlight[target] = _inFlight.GetValueOrDefault(target) + 1;

    public void OnEnded(NodeId target)
    {
        if (--_inFlight[target] == 0) _inFlight.Remove(target);
    }

    private int ScaleOf(NodeId target) =>
        LinkWindow.Scale(Distances.RoundTripTo(target), milliseconds: 1, MaxRoundHints / options.MaxAsk);
}
