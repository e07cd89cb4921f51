using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Node.RingOwner;

namespace KvStore.Ports.Security;

/// <summary>Sends the listeners' account changes to this node's ring owner. Thread-safe.</summary>
internal sealed class AccountChanges(IActorRef ringOwner)
{
    /// <summary>Longer than the ring owner waits for a majority and then for the other nodes.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Makes the change. The reply has the kind of a refusal, and after a success the members that have not applied the change.
    /// </summary>
    public async Task<RingCommands.Answered> Make(AccountChange change)
    {
        try
        {
            return await ringOwner.Ask<RingCommands.Answered>(new RingCommands.ChangeAccounts(change), Timeout);
        }
        catch (AskTimeoutException)
        {
            return new RingCommands.Answered(
                RingCommands.Outcome.Unknown,
                "There was no answer in time. The change may still be made. Check the account before you try again.", default);
        }
    }
}
