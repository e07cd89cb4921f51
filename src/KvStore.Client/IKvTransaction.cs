namespace KvStore.Client;

/// <summary>
/// One run of the body of <see cref="IKvClient.TransactAsync"/>. The writes are applied when the body has ended, and only if no
/// key that it has read has changed. Thread-safe.
/// </summary>
public interface IKvTransaction
{
    /// <summary>Returns a key's value as this transaction has left it, or the default if it has none.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">The serializer, and the function that merges concurrent values.</param>
    /// <exception cref="KvException">The key has concurrent values, and there is no merge function.</exception>
    /// <exception cref="InvalidOperationException">A command on the key is queued, so its value is not known yet.</exception>
    Task<T?> GetAsync<T>(string key, BucketOptions<T>? options = null);

    /// <summary>Writes a value when the transaction commits.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">A <see cref="TimeSpan"/>, a <see cref="DateTimeOffset"/> or <see cref="KeyExpiry.Keep"/>.</param>
    /// <param name="options">The serializer and the time to live; null for the defaults.</param>
    void Put<T>(string key, T value, KeyExpiry expiry = default, BucketOptions<T>? options = null);

    /// <summary>Deletes a key of any type when the transaction commits.</summary>
    void Delete(string key);

    /// <summary>Runs a Redis command that only reads, such as <c>HGETALL</c>. Its keys must be colocated.</summary>
    /// <exception cref="ArgumentException">The command is invalid, may write, or reads keys by a pattern.</exception>
    /// <exception cref="InvalidOperationException">The transaction has written one of its keys. Read first.</exception>
    Task<KvReply> ReadAsync(string command, params KvValue[] arguments);

    /// <summary>Runs a Redis command, such as <c>HSET</c> or <c>XADD</c>, when the transaction commits.</summary>
    /// <exception cref="ArgumentException">The command is invalid, or is a script.</exception>
    void Queue(string command, params KvValue[] arguments);
}
