namespace KvStore.Client.Typed;

/// <summary>A transaction whose values all have the type and the options of one handle. Thread-safe.</summary>
internal sealed class BucketTransaction<T>(KvTransaction transaction, BucketOptions<T> options) : IBucketTransaction<T>
{
    public Task<T?> GetAsync(string key) => transaction.Get(key, options, refusesSiblings: false);

    public void Put(string key, T value) => Put(key, value, expiry: default);

    public void Put(string key, T value, KeyExpiry expiry) => transaction.Put(key, value, expiry, options);

    public void Delete(string key) => transaction.Delete(key);
}
