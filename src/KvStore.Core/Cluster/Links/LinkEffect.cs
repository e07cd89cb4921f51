namespace KvStore.Core.Links;

/// <summary>
/// An action that a <see cref="PeerLink{TAsk}"/> requests from its driver. A closed set; effects run in order.
/// </summary>
/// <typeparam name="TAsk">The driver's state for a request that awaits its reply.</typeparam>
internal abstract record LinkEffect<TAsk>
{
    private LinkEffect()
    {
    }

    /// <summary>Send this node's hello to the peer.</summary>
    public sealed record SendHello : LinkEffect<TAsk>;

    /// <summary>Accept the peer's hello, and send this node's identity.</summary>
    public sealed record Welcome : LinkEffect<TAsk>;

    /// <summary>
    /// Reject a process's hello, with the reason. <c>IsPermanent</c> means that the process and its data are
    /// permanently excluded.
    /// </summary>
    public sealed record Refuse(ulong Process, bool IsPermanent, string Reason) : LinkEffect<TAsk>
    {
        /// <summary>Whether the process runs at the same time as the admitted one.</summary>
        public bool IsClone { get; init; }
    }

    /// <summary>Notify the peer that this process does not know it, so it must send a hello first.</summary>
    public sealed record RequestIdentity : LinkEffect<TAsk>;

    /// <summary>
    /// Close any connections to the peer. It is not receiving this node's messages, and detects the same failure.
    /// </summary>
    public sealed record Disconnect : LinkEffect<TAsk>;

    /// <summary>Send a batch.</summary>
    public sealed record Send(LinkBatch Batch) : LinkEffect<TAsk>;

    /// <summary>Call OnLingerElapsed after this delay.</summary>
    public sealed record StartLingerTimer(TimeSpan After) : LinkEffect<TAsk>;

    /// <summary>
    /// Call OnFlush after the driver has processed its pending input. The resulting messages then share one batch, and a reply
    /// can carry the acknowledgment.
    /// </summary>
    public sealed record SendSoon : LinkEffect<TAsk>
    {
        public static readonly SendSoon Instance = new();
    }

    /// <summary>
    /// Reply to this request with a refusal immediately, because too many of the peer's requests are unanswered.
    /// </summary>
    public sealed record Overload(LinkRequestId Request, LinkItem Item) : LinkEffect<TAsk>;

    /// <summary>
    /// A request will get no reply for its open entries. If it was sent (<paramref name="WasSent"/>), it may have taken effect;
    /// otherwise it certainly has not.
    /// </summary>
    public sealed record Failed(TAsk Ask, bool WasSent, int OpenEntries) : LinkEffect<TAsk>;

    /// <summary>The handshake is complete, and the link is open.</summary>
    public sealed record Opened(PeerIdentity Peer) : LinkEffect<TAsk>;

    /// <summary>The link has closed or the handshake has failed, with a human-readable reason.</summary>
    public sealed record Closed(string Reason) : LinkEffect<TAsk>;

    /// <summary>Some of the peer's batches have not arrived. This end of the link may have been open all the time.</summary>
    public sealed record BatchesLost : LinkEffect<TAsk>;

    /// <summary>
    /// The peer has permanently rejected this process. Neither it nor its data may represent the node any longer.
    /// </summary>
    public sealed record Rejected(string Reason) : LinkEffect<TAsk>;

    /// <summary>This many messages were dropped because their deadlines passed. None of them reached storage.</summary>
    public sealed record Expired(int Items, bool WereSent) : LinkEffect<TAsk>;
}
