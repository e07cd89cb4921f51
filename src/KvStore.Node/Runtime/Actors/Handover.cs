using KvStore.Core;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// Carries mutable state through a mailbox (docs/internals/event-loop.md#handovers). The sender stops changing the state when it
/// sends the handover, and the receiver owns it from <see cref="Take"/> on. The state returns in a new handover, or through
/// <see cref="Return"/>. A message may derive from this class, so that it costs no second object.
/// <para>Invariant: taking the state removes it, so a repeated or misrouted message cannot give the state to two receivers.
/// It cannot stop a sender that has kept a reference.</para>
/// </summary>
internal class Handover<TState>(TState state) : ILocalMessage
    where TState : class
{
    private TState? _state = state;

    /// <summary>Lets the holder of the message read the state, to decide where and when it is taken.</summary>
    public TState Peek() => Present(_state);

    public TState Take() => Present(TryTake());

    /// <summary>Returns null if the state has been taken.</summary>
    public TState? TryTake() => Interlocked.Exchange(ref _state, null);

    /// <summary>Puts the state back before a reply. The sender takes it when that reply arrives.</summary>
    public void Return(TState taken)
    {
        Invariant.Check(_state is null, "only a state that was taken is returned");
        Volatile.Write(ref _state, taken);
    }

    private static TState Present(TState? state)
    {
        Invariant.Check(state is not null, "the state of a handover is taken once");
        return state;
    }
}
