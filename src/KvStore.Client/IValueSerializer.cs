namespace KvStore.Client;

/// <summary>Converts the values of a bucket to and from bytes. It must be thread-safe.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IValueSerializer<T>
{
    /// <summary>Returns the bytes to store.</summary>
    ReadOnlyMemory<byte> Serialize(T value);

    /// <summary>Returns the value of stored bytes.</summary>
    T Deserialize(ReadOnlyMemory<byte> bytes);
}
