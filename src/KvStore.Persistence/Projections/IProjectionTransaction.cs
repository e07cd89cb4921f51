using KvStore.Client;

namespace KvStore.Persistence.Projections;

/// <summary>
/// A handler's access to its projection's bucket. The writes are committed together with the event's offset, or not at all. By
/// default, strings are stored as UTF-8, byte arrays as they are, and other types as JSON. Not thread-safe.
/// </summary>
public interface IProjectionTransaction
{
    /// <summary>Canceled when the projection stops in this process.</summary>
    CancellationToken Stopping { get; }

    /// <summary>Returns a key's value after all earlier writes, or the default of <typeparamref name="T"/>.</summary>
    Task<T?> GetAsync<T>(string key, IValueSerializer<T>? serializer = null);

    /// <summary>Replaces a key's value.</summary>
    void Put<T>(string key, T value, IValueSerializer<T>? serializer = null);

    /// <summary>Deletes a key.</summary>
    void Delete(string key);
}
