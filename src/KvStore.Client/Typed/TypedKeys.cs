using System.Text;
using System.Text.Unicode;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Typed;

/// <summary>Applies a handle's options to the keys of a bucket: its serializer, merge function and expiry. Thread-safe.</summary>
internal sealed class TypedKeys<T>(BucketKeys keys, BucketOptions<T> options)
{
    private readonly IValueSerializer<T> _serializer = options.Serializer ?? DefaultSerializer;

    private static IValueSerializer<T> DefaultSerializer =>
        field ??= new PlainSerializer() as IValueSerializer<T> ?? new JsonValueSerializer<T>();

    /// <summary>A merge function that never runs would let an application believe that concurrent writes are kept.</summary>
    public async Task CheckMerge(CancellationToken cancelled)
    {
        if (options.Merge is null) return;
        var policy = (await keys.Definition(cancelled)).Policy;
        if (policy != BucketPolicy.Siblings)
            throw ResultExtensions.Failure(
                WriteStatus.Mismatch,
                $"Bucket '{keys.Name}' has the policy {policy}, which keeps no concurrent values, so Merge would never run. "
                + "Nothing was changed. Remove BucketOptions.Merge, or use a bucket with the policy Siblings.");
    }

    public async Task<(T? Value, StoredValues Stored)> Read(Key key, ReadPurpose purpose, CancellationToken cancelled)
    {
        await CheckMerge(cancelled);
        var stored = await keys.Read(key, purpose, cancelled);
        return (ValueOf(key, stored.Siblings), stored);
    }

    /// <summary>Returns the siblings merged, or the type's default if there are none.</summary>
    public T? ValueOf(Key key, IReadOnlyList<ReadOnlyMemory<byte>> siblings) => siblings.Count switch
    {
        0 => default,
        1 => Deserialize(key, siblings[0]),
        _ => siblings.Select(bytes => Deserialize(key, bytes)).Aggregate(options.Merge ?? ((_, later) => later)),
    };

    public TypedWrite WriteOf(T value, KeyExpiry expiry, string parameter = "value")
    {
        KeyExpiry.Check(expiry);
        return new TypedWrite(Serialize(value, parameter), expiry) { DefaultTimeToLive = options.TimeToLive };
    }

    public ReadOnlyMemory<byte> Serialize(T value, string parameter = "value") =>
        keys.Client.Checked(_serializer.Serialize(value), parameter);

    public T Deserialize(Key key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return _serializer.Deserialize(bytes);
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            throw new KvException(
                $"The value of {key} in bucket '{keys.Name}' cannot be read as {typeof(T).Name}. Nothing was changed. "
                + $"Check the serializer, or replace the value. {problem.Message}",
                problem)
            {
                Status = WriteStatus.WrongType,
            };
        }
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
