using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client.Typed;

/// <summary>
/// One optimistic run of a transaction. It commits as WATCH, MULTI and EXEC do, in one command. Thread-safe, because
/// the continuations of a body that awaits several reads run at the same time.
/// </summary>
internal sealed class BucketTransaction<T>(TypedKeys<T> keys, bool repairs, CancellationToken cancelled) : IBucketTransaction<T>
{
    private readonly Dictionary<Key, Task<TypedRead<T>>> _reads = [];
    private readonly Dictionary<Key, TypedWrite> _writes = [];
    private readonly Lock _gate = new();

    /// <summary>Once it is set, the body can no longer change the reads and writes.</summary>
    private bool _hasEnded;

    public Task<T?> GetAsync(string key) => CallerContext.Without(async () =>
    {
        Task<TypedRead<T>>? read;
        lock (_gate)
        {
            var name = NameOf(key);
            if (_writes.TryGetValue(name, out var written))
                return written.Value is { } bytes ? keys.Deserialize(name, bytes) : default;
            if (!_reads.TryGetValue(name, out read)) _reads[name] = read = keys.Read(name, repairs, cancelled);
        }
        return (await read).Value;
    });

    public void Put(string key, T value) => Put(key, value, expiry: default);

    public void Put(string key, T value, KeyExpiry expiry) => PutSerialized(key, keys.Serialize(value), expiry);

    public void PutSerialized(string key, ReadOnlyMemory<byte> value, KeyExpiry expiry)
    {
        KeyExpiry.Check(expiry);
        lock (_gate)
        {
            var name = NameOf(key);
            // Only a key's last write is sent, so it inherits the expiry that an earlier one would have left.
            if (expiry.IsKept && _writes.TryGetValue(name, out var earlier)) expiry = earlier.Expiry;
            _writes[name] = new TypedWrite(value, expiry);
        }
    }

    public void Delete(string key)
    {
        lock (_gate) _writes[NameOf(key)] = new TypedWrite(Value: null);
    }

    /// <summary>Returns false if a key that the body has read has changed, in which case nothing was written.</summary>
    public async Task<bool> Run(Func<BucketTransaction<T>, Task> body)
    {
        try
        {
            await RunBody(body);
        }
        catch (Exception problem) when (problem is not (KvException or OperationCanceledException) && _reads.Count > 1)
        {
            // The body may have thrown only because it read its keys at different times.
            _writes.Clear();
            if (!await Commit()) return false;
            throw;
        }
        return await Commit();
    }

    private async Task RunBody(Func<BucketTransaction<T>, Task> body)
    {
        try
        {
            await body(this);
        }
        finally
        {
            lock (_gate) _hasEnded = true;
        }
    }

    private Key NameOf(string key) => _hasEnded
        ? throw new InvalidOperationException("The transaction has ended. Nothing was done. Use it only within its body.")
        : KeyOf(key);

    private async Task<bool> Commit()
    {
        Key[] all = [.. _writes.Keys.Union(_reads.Keys)];
        if (all.Length == 0) return true;
        var bucket = await keys.Definition(cancelled);
        var reads = _reads.Keys.Zip(await Task.WhenAll(_reads.Values)).ToDictionary();
        WatchedKey[] watched = [.. reads.Values.Select(read => read.State)];
        var commands = _writes.SelectMany(write =>
            keys.CommandsOf(write.Key, write.Value with { SiblingExpiry = reads.GetValueOrDefault(write.Key).SiblingExpiry }));
        var command = Transaction.Of(watched, commands);
        var reply = Array.TrueForAll(all, key => bucket.KeepsTogether(all[0], key))
            ? await keys.Run(all[0], command, cancelled)
            : await keys.RunSpanning(all[0], command, cancelled);
        if (ObjectCalls.Leaves(reply).OfType<Reply.Error>().FirstOrDefault() is { } error)
            throw ResultExtensions.Failure(
                WriteStatus.Unknown, $"A write of the transaction failed, and the others were applied: {error.Text}.");
        return !ObjectCalls.IsNothing(reply);
    }
}
