using KvStore.Core.Identity;
using KvStore.Redis.Commands;

namespace KvStore.Ports.Keys;

/// <summary>
/// The keys of one kind of bucket, for listeners without causal contexts: one value per key. A command's semantics are defined
/// once (<see cref="KeyCommand"/>); its consistency depends on the bucket. Thread-safe.
/// </summary>
internal interface IKeySpace
{
    Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled);

    /// <summary>Reads the key with its stamp or version, such that no later read returns an older state.</summary>
    Task<Outcome<KeyValue>> ReadMonotonic(BucketKey key, CancellationToken cancelled) => Read(key, cancelled);

    /// <summary>Runs the command on the key's current value and writes the result.</summary>
    /// <param name="key">The key.</param>
    /// <param name="command">The parsed command.</param>
    /// <param name="invocation">The command as the client sent it, for running it on another node.</param>
    /// <param name="caller">Receives the result, possibly before this method returns.</param>
    /// <param name="cancelled">Signals that the client has disconnected.</param>
    void Start(BucketKey key, KeyCommand command, Invocation invocation, IKeyCaller caller, CancellationToken cancelled);

    /// <summary>Like <see cref="Start"/>, for a caller that awaits the result.</summary>
    Task<Outcome<Reply>> Run(BucketKey key, KeyCommand command, Invocation invocation, CancellationToken cancelled)
    {
        var caller = new AwaitingCaller();
        Start(key, command, invocation, caller, cancelled);
        return caller.Task.WaitAsync(cancelled);
    }
}
