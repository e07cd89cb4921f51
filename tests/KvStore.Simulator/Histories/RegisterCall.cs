using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;

namespace KvStore.Simulator.Histories;

/// <summary>One operation on a strong key as its client saw it.</summary>
/// <param name="Client">The client's number.</param>
/// <param name="Key">The key.</param>
/// <param name="Sent">The virtual time at which the request was sent.</param>
/// <param name="Done">The time at which the reply arrived or the client gave up.</param>
/// <param name="Command">The request.</param>
/// <param name="Outcome">The reply; null if there was none or the outcome is unknown.</param>
internal sealed record RegisterCall(
    int Client, BucketKey Key, TimeSpan Sent, TimeSpan Done, StrongOperation Command, StrongOutcome? Outcome)
{
    /// <summary>The value in the reply; null if it has none.</summary>
    public VersionedData? Value => Outcome switch
    {
        StrongOutcome.Done done => done.Value,
        StrongOutcome.Mismatch mismatch => mismatch.Value,
        _ => null,
    };

    /// <summary>The data that it writes if it takes effect; null for a read.</summary>
    public ReadOnlyMemory<byte>? Writes => Command switch
    {
        StrongOperation.Put put => put.Data,
        StrongOperation.CompareAndSet set => set.Data,
        _ => null,
    };

    /// <summary>Whether the call is known to have changed the register.</summary>
    public bool HasChanged => Outcome is StrongOutcome.Done && Command is not StrongOperation.Get;

    public override string ToString() => $"{Command.GetType().Name} by {Client} in {Sent}..{Done}: version {Value?.Version}";
}
