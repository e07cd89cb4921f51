using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Client.Typed;

/// <summary>The requests of a <see cref="Bucket{T}"/>, for either kind of bucket. Each failure throws. Thread-safe.</summary>
internal sealed class TypedKeys<T>(KvClient client, BucketName bucket, BucketOptions<T> options)
{
    public const int PageKeys = 4096;

    private readonly IValueSerializer<T> _serializer =
        options.Serializer ?? new PlainSerializer() as IValueSerializer<T> ?? new JsonValueSerializer<T>();

    public BucketName Bucket => bucket;

    public async Task<BucketDefinition> Definition(CancellationToken cancelled) =>
        await client.FindBucket(bucket, cancelled)
        ?? throw new KvException(
            $"There is no bucket '{bucket}'. Nothing was done. Create it with EnsureBucketAsync, or let the account use it.");

    /// <summary>Returns a key's value, and the state that a transaction checks.</summary>
    /// <param name="key">The key.</param>
    /// <param name="repairs">Whether to repair the replicas first, whose differences can fail a transaction's check.</param>
    /// <param name="cancelled">Cancels the wait.</param>
    public async Task<TypedRead<T>> Read(Key key, bool repairs, CancellationToken cancelled)
    {
        var definition = await Definition(cancelled);
        if (definition.IsStrong)
        {
            var strong = (await client.Do(bucket, key, new StrongOperation.Get(), cancelled)).EnsureDone();
            return new TypedRead<T>(
                strong.Data is { } data ? Deserialize(key, data) : default,
                new WatchedKey(key.Memory, strong.Version, strong.Data is not null));
        }
        var call = new ReadCall(
            new BucketKey(bucket, key), new GetOptions { Monotonic = repairs }, client.Options.RequestTimeout);
        var state = (await client.Send(call with { WantsState = true }, cancelled)).EnsureKnown().State!;
        var now = client.WallMilliseconds;
        var siblings = SiblingView.Shown(state, definition.Conflicts, now)
            .OrderBy(sibling => (sibling.Timestamp.Value, sibling.Dot))
            .ToList();
        var watched = new WatchedKey(key.Memory, ObjectView.StampOf(state), siblings.Count > 0) { SeesHiddenValues = true };
        if (siblings.Count == 0) return new TypedRead<T>(default, watched);
        var value = siblings.ConvertAll(sibling => Deserialize(key, sibling.Value))
            .Aggregate(options.Merge ?? ((_, later) => later));
        return new TypedRead<T>(value, watched) { SiblingExpiry = state.Siblings.Length > 1 ? siblings[^1].ExpiresAt : null };
    }

    public ReadOnlyMemory<byte> Serialize(T value, string parameter = "value") =>
        client.Checked(_serializer.Serialize(value), parameter);

    public T Deserialize(Key key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return _serializer.Deserialize(bytes);
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            throw new KvException(
                $"The value of {key} in bucket '{bucket}' cannot be read as {typeof(T).Name}. Nothing was changed. "
                + $"Check the serializer, or replace the value. {problem.Message}",
                problem)
            {
                Status = WriteStatus.WrongType,
            };
        }
    }

    public Invocation[] CommandsOf(Key key, TypedWrite write) => write.CommandsFor(key, options.TimeToLive);

    /// <summary>Runs a write, and returns its reply.</summary>
    public Task<Reply> Write(Key key, TypedWrite write, CancellationToken cancelled)
    {
        var commands = CommandsOf(key, write);
        return Run(key, commands is [var only] ? only : Transaction.Of([], commands), cancelled);
    }

    public async Task<Reply> Run(Key key, Invocation command, CancellationToken cancelled) =>
        (await client.Invoke(new BucketKey(bucket, key), command, cancelled)).ValueOrThrow();

    /// <summary>Runs a transaction whose keys are not colocated.</summary>
    public async Task<Reply> RunSpanning(Key first, Invocation transaction, CancellationToken cancelled)
    {
        var outcome = await client.InvokeSpanning(new BucketKey(bucket, first), transaction, cancelled);
        return outcome.Status == WriteStatus.Done
            ? outcome.Answer
            : throw ResultExtensions.Failure(outcome.Status, outcome.Problem);
    }

    /// <summary>Returns a listed key as a string. With replacement characters, the string would name another key.</summary>
    public string TextOf(Key key) => Utf8.IsValid(key.Span)
        ? Encoding.UTF8.GetString(key.Span)
        : throw new KvException(
            $"The key {key} in bucket '{bucket}' is not UTF-8 text, so the listing has stopped. Nothing was changed. "
            + "List with a prefix that leaves it out, or with SCAN on the Redis port.");

    public async IAsyncEnumerable<Key> List([EnumeratorCancellation] CancellationToken cancelled)
    {
        await Definition(cancelled);
        await foreach (var listed in KeyPages.Read(await client.GetRingAsync(), default, Page))
        {
            // A primary that has missed a delete still lists the key.
            if (listed.IsAgreed || await Exists(listed.Key, cancelled)) yield return listed.Key;
        }

        // Each attempt goes to another node.
        async Task<ListResult> Page(ScanPosition from)
        {
            for (var attempt = 1; ; attempt++)
            {
                var call = new ListCall(bucket, from, PageKeys, attempt, client.Options.RequestTimeout);
                var listed = await client.Send(call, cancelled);
                if (listed.Page is not null) return listed;
                if (DenialText.IsDenial(listed.Problem)) throw new KvException(listed.Problem);
                if (attempt == client.Options.MaxAttempts)
                    throw new KvException($"The keys could not be listed. {listed.Problem} Nothing was changed. Try again.");
            }
        }
    }

    private async Task<bool> Exists(Key key, CancellationToken cancelled)
    {
        var call = new ReadCall(new BucketKey(bucket, key), GetOptions.Default, client.Options.RequestTimeout);
        var read = await client.Send(call, cancelled);
        return read.Status == ReadStatus.WrongType || read.EnsureKnown().IsFound;
    }

    private sealed class PlainSerializer : IValueSerializer<string>, IValueSerializer<byte[]>
    {
        public ReadOnlyMemory<byte> Serialize(string value) => CheckedArguments.BytesOf(value);

        public ReadOnlyMemory<byte> Serialize(byte[] value) => value ?? throw new ArgumentNullException(nameof(value));

        // With replacement characters, an update would write a damaged value back.
        string IValueSerializer<string>.Deserialize(ReadOnlyMemory<byte> bytes) => Utf8.IsValid(bytes.Span)
            ? Encoding.UTF8.GetString(bytes.Span)
            : throw new FormatException("It is not UTF-8 text. A bucket of byte[] can read it.");

        byte[] IValueSerializer<byte[]>.Deserialize(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
    }
}
