namespace KvStore.Core.Links;

/// <summary>
/// Checks that Akka.Remote delivers messages while the link uses a direct connection and would not notice a failure. The Akka.NET
/// cluster depends on remoting. If two nodes connect to each other simultaneously and one is slow, their association can stay
/// open and deliver nothing.
/// <para>Owned by the link's actor; not thread-safe.</para>
/// <para>Invariant: a responsive association is never closed, and an unresponsive one is closed within three periods.</para>
/// </summary>
/// <param name="period">The number of ticks between two probes.</param>
internal sealed class RemotingCheck(int period)
{
    private const int MaxUnanswered = 2;

    private int _ticks;
    private int _unanswered;

    /// <summary>The action to take.</summary>
    public enum Step : byte
    {
        Nothing = 0,

        /// <summary>Send the peer a hello through remoting too.</summary>
        SendHello = 1,

        /// <summary>Close the remoting connections to the peer, so that both sides reconnect.</summary>
        Disconnect = 2,
    }

    /// <param name="isOpen">Whether remoting is connected to a peer that is known to be running.</param>
    public Step OnTick(bool isOpen)
    {
        if (!isOpen)
        {
            _ticks = 0;
            _unanswered = 0;
        }
        else if (++_ticks == period)
        {
            _ticks = 0;
            if (_unanswered++ < MaxUnanswered)
                return Step.SendHello;
            _unanswered = 0;
            return Step.Disconnect;
        }

        return Step.Nothing;
    }

    /// <summary>Records a reply through remoting.</summary>
    public void OnAnswer() => _unanswered = 0;
}
