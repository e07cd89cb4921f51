namespace KvStore.Client;

/// <summary>One run of the body of <see cref="IBucket{T}.TransactAsync"/>. Thread-safe.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IBucketTransaction<T>
{
    /// <summary>
    /// Returns a key's value as this transaction has left it, or the default of <typeparamref name="T"/> if it has none. The
    /// transaction commits only if the stored value is then unchanged.
    /// </summary>
    Task<T?> GetAsync(string key);

    /// <summary>Writes a value when the transaction commits.</summary>
    void Put(string key, T value);

    /// <summary>Writes a value when the transaction commits, and sets or keeps the key's expiry.</summary>
    void Put(string key, T value, KeyExpiry expiry) => throw NotImplementedMember.Of(this, "Put with an expiry");

    /// <summary>Deletes a key when the transaction commits.</summary>
    void Delete(string key);
}
