using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// A timeout that is sent to its actor when it is due. The actor compares references to distinguish it from an earlier alarm.
/// Owned by <see cref="Alarms"/>.
/// </summary>
internal sealed class Alarm : ILocalMessage
{
    internal Alarm(IActorRef recipient, TimeSpan due)
    {
        Recipient = recipient;
        Due = due;
    }

    internal IActorRef Recipient { get; }

    /// <summary>The due time, on the actor system's monotonic clock.</summary>
    internal TimeSpan Due { get; }

    internal Alarm? Next { get; set; }

    internal Alarm? Previous { get; set; }

    internal bool IsSet { get; set; }
}
