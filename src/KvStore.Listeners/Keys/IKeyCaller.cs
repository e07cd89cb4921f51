using KvStore.Commands;

namespace KvStore.Listeners.Keys;

/// <summary>Receives the result of a command on one key. Exactly one method is called, once, on any thread.</summary>
internal interface IKeyCaller
{
    void OnOutcome(Outcome<Reply> outcome);

    /// <summary>Handles an exception of the listener's own code.</summary>
    void OnFailure(Exception failure);
}
