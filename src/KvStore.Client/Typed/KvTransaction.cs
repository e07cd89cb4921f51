using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client.Typed;

/// <summary>
/// One optimistic run of a transaction. It commits as WATCH, MULTI and EXEC do, in one command. Thread-safe, because
/// the continuations of a body that awaits several reads run at the same time.
/// <para>Invariant: the writes of each key are applied in the order of the body's calls.</para>
/// </summary>
/// <param name="keys">The bucket.</param>
/// <param name="purpose">Whether this run repeats an earlier one.</param>
/// <param name="cancelled">Cancels the waits.</param>
internal sealed class KvTransaction(BucketKeys keys, ReadPurpose purpose, CancellationToken cancelled) : IKvTransaction
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<Key, Task<StoredValues>> _reads = [];
    private readonly List<Task<(Reply Reply, WatchedKey[] States)>> _commandReads = [];

    /// <summary>The last put or delete of each key, unless a command on that key has followed it.</summary>
    private readonly Dictionary<Key, TypedWrite> _writes = [];

    /// <summary>The commands, and the puts and deletes that must precede them. They precede all other writes.</summary>
    private readonly List<Func<Invocation[]>> _queued = [];
    private readonly HashSet<Key> _queuedKeys = [];
    private readonly Lock _gate = new();

    /// <summary>The results of the reads of values. Set when the body has ended.</summary>
    private Dictionary<Key, StoredValues> _found = [];

    /// <summary>Once it is set, the body can no longer change the reads and writes.</summary>
    private bool _hasEnded;

    /// <summary>Runs a body until it commits.</summary>
    public static async Task Repeat(
        BucketKeys keys, Func<KvTransaction, Task> body, TimeSpan conflictTimeout, CancellationToken cancelled)
    {
        var client = keys.Client;
        var deadline = client.Now + conflictTimeout;
        var pause = TimeSpan.Zero;
        var purpose = ReadPurpose.Value;
        while (!await new KvTransaction(keys, purpose, cancelled).Run(body))
        {
            purpose = ReadPurpose.RepeatedTransaction;
            if (client.Now >= deadline)
                throw ResultExtensions.Failure(
                    WriteStatus.Mismatch,
                    $"Other writers kept changing the keys for {conflictTimeout.TotalSeconds:0.###} s. Nothing was changed. "
                    + "Try again, or raise BucketOptions.ConflictTimeout.");
            pause = pause >= LongestPause ? LongestPause : pause * 2 + TimeSpan.FromMilliseconds(2);
            await client.Pause(pause, cancelled);
        }
    }

    public Task<T?> GetAsync<T>(string key, BucketOptions<T>? options = null) =>
        Get(key, options, refusesSiblings: options?.Merge is null);

    /// <param name="key">The key.</param>
    /// <param name="options">The serializer and the merge function.</param>
    /// <param name="refusesSiblings">Whether concurrent values fail the read, because a put would discard all but one.</param>
    public Task<T?> Get<T>(string key, BucketOptions<T>? options, bool refusesSiblings) => CallerContext.Without(async () =>
    {
        var typed = Typed(options);
        var name = KeyOf(key);
        Task<StoredValues>? read;
        lock (_gate)
        {
            RequireOpen();
            if (_writes.TryGetValue(name, out var written))
                return written.Value is { } bytes ? typed.Deserialize(name, bytes) : default;
            if (_queuedKeys.Contains(name)) throw ReadAfterWrite(name);
            if (!_reads.TryGetValue(name, out read)) _reads[name] = read = keys.Read(name, purpose, cancelled);
        }
        var stored = await read;
        await typed.CheckMerge(cancelled);
        if (refusesSiblings && stored.Siblings.Any(sibling => !sibling.Span.SequenceEqual(stored.Siblings[0].Span)))
            throw ResultExtensions.Failure(
                WriteStatus.Mismatch,
                $"{name} has {stored.Siblings.Count} concurrent values. Nothing was changed. "
                + "Pass BucketOptions with a Merge function to GetAsync.");
        return typed.ValueOf(name, stored.Siblings);
    });

    public Task<KvReply> ReadAsync(string command, params KvValue[] arguments)
    {
        var parsed = RedisCommand.Parse(command, arguments);
        if (!parsed.OnlyReads)
            throw new ArgumentException($"{parsed.Invocation.Name} may write. Nothing was sent. Use Queue.", nameof(command));
        if (parsed.FindsKeys)
            throw new ArgumentException(
                "The commit could not check the keys that a pattern selects. Nothing was sent. Read each by its name.",
                nameof(arguments));
        return CallerContext.Without(async () =>
        {
            Task<(Reply Reply, WatchedKey[] States)> read;
            lock (_gate)
            {
                RequireOpen();
                if (parsed.Keys.FirstOrDefault(IsWritten) is { IsNone: false } written) throw ReadAfterWrite(written);
                read = keys.Read(parsed, cancelled);
                _commandReads.Add(read);
            }
            return KvReply.Of(BucketKeys.Checked((await read).Reply));
        });
    }

    public void Put<T>(string key, T value, KeyExpiry expiry = default, BucketOptions<T>? options = null) =>
        Write(key, Typed(options).WriteOf(value, expiry));

    public void Delete(string key) => Write(key, new TypedWrite(Value: null));

    public void Write(string key, TypedWrite write)
    {
        var name = KeyOf(key);
        lock (_gate)
        {
            RequireOpen();
            // Only a key's last write is sent, so it inherits the expiry that an earlier one would have left.
            if (write.Expiry.IsKept && _writes.TryGetValue(name, out var earlier))
                write = write with { Expiry = earlier.Expiry };
            _writes[name] = write;
        }
    }

    public void Queue(string command, params KvValue[] arguments)
    {
        var parsed = RedisCommand.Parse(command, arguments);
        if (parsed.IsScript)
            throw new ArgumentException(
                "A transaction cannot have a script. Nothing was queued. Run it with ExecuteAsync.", nameof(command));
        lock (_gate)
        {
            RequireOpen();
            foreach (var key in parsed.Keys)
            {
                var isFirst = _queuedKeys.Add(key);
                if (_writes.Remove(key, out var earlier)) _queued.Add(() => CommandsOf(key, earlier, isFirst));
            }
            _queued.Add(() => [parsed.Invocation]);
        }
    }

    /// <summary>Returns false if a key that the body has read has changed, in which case nothing was written.</summary>
    public async Task<bool> Run(Func<KvTransaction, Task> body)
    {
        try
        {
            await RunBody(body);
        }
        catch (Exception problem) when (problem is not (KvException or OperationCanceledException) && HasSeveralReads())
        {
            // The body may have thrown only because it read its keys at different times.
            _writes.Clear();
            _queued.Clear();
            _queuedKeys.Clear();
            if (!await Commit()) return false;
            throw;
        }
        return await Commit();
    }

    private static InvalidOperationException ReadAfterWrite(Key key) => new(
        $"The transaction changes {key} only when it commits, so the result cannot be read yet. Nothing was changed. "
        + "Read the key before you write it.");

    private bool HasSeveralReads() => _reads.Count + _commandReads.Count > 1;

    private bool IsWritten(Key key) => _writes.ContainsKey(key) || _queuedKeys.Contains(key);

    private TypedKeys<T> Typed<T>(BucketOptions<T>? options) => new(keys, options ?? BucketOptions<T>.Default);

    private async Task RunBody(Func<KvTransaction, Task> body)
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

    private void RequireOpen()
    {
        if (_hasEnded)
            throw new InvalidOperationException("The transaction has ended. Nothing was done. Use it only within its body.");
    }

    private async Task<bool> Commit()
    {
        _found = _reads.Keys.Zip(await Task.WhenAll(_reads.Values)).ToDictionary();
        var replies = await Task.WhenAll(_commandReads);
        WatchedKey[] watched = [.. _found.Values.Select(read => read.State), .. replies.SelectMany(read => read.States)];
        Key[] all = [.. _writes.Keys.Union(_queuedKeys).Union(watched.Select(state => Key.Create(state.Key)))];
        if (all.Length == 0) return true;
        Invocation[] commands =
        [
            .. _queued.SelectMany(step => step()),
            .. _writes.SelectMany(write => CommandsOf(write.Key, write.Value, isFirst: !_queuedKeys.Contains(write.Key))),
        ];
        return await keys.Commit(all, watched, commands, cancelled);
    }

    /// <summary>Only a key's first write finds the expiry that was read.</summary>
    private Invocation[] CommandsOf(Key key, TypedWrite write, bool isFirst)
    {
        var expiry = isFirst ? _found.GetValueOrDefault(key)?.SiblingExpiry : null;
        return (write with { SiblingExpiry = expiry }).CommandsFor(key);
    }
}
