using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;

namespace KvStore.Node.AntiEntropy;

/// <summary>A replica's side of one exchange. Owned by its <see cref="ReplicaExchanges"/>.</summary>
internal sealed class ExchangeSide(NodeId peer, ulong session)
{
    public NodeId Peer => peer;

    public ulong Session => session;

    public object RecheckTimer { get; } = new();

    public bool IsInitiator { get; init; }

    /// <summary>Null unless this side fills its replica.</summary>
    public Action<ExchangeEnd>? OnFillEnded { get; init; }

    public bool IsFill => OnFillEnded is not null;

    /// <summary>Whether this side responds to a fill.</summary>
    public bool IsSourceOfFill { get; init; }

    /// <summary>The highest step that the peer has sent.</summary>
    public int PeerStep { get; set; }

    public bool HasEnded { get; set; }

    /// <summary>Whether states of the peer may have been stored. An exchange that is aborted reports no counts.</summary>
    public bool HasMerged { get; set; }

    /// <summary>How long the next message has waited for the window and for the pace.</summary>
    public TimeSpan DelayedFor { get; set; }

    /// <summary>The reservation for the message whose states are being read.</summary>
    public ExchangeWindows.Reservation? Reading { get; set; }

    /// <summary>The reservation for the message that was sent last, until the peer sends its next one.</summary>
    public ExchangeWindows.Reservation? InFlight { get; set; }

    /// <summary>The reservation for the local states of a merge.</summary>
    public ExchangeWindows.Reservation? Loading { get; set; }

    public Action? OnCompleted { get; init; }

    public required Action<ExchangeMessage, List<ExchangeEffect>> OnMessage { get; init; }

    public required Action<LeafKeys, List<ExchangeEffect>> OnListed { get; init; }

    public required Action<IReadOnlyList<KeyState>?, List<ExchangeEffect>> OnRead { get; init; }

    public required Action<IReadOnlyList<KeyState>?, List<ExchangeEffect>> OnMerged { get; init; }

    public required Action<List<ExchangeEffect>> OnRecheck { get; init; }

    public required Action<List<ExchangeEffect>> OnTimeout { get; init; }

    public void ReleaseAll()
    {
        Reading?.Release();
        InFlight?.Release();
        Loading?.Release();
    }
}
