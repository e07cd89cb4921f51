using KvStore.Core.Identity;

namespace KvStore.Transfer.Keys;

/// <summary>Thrown before the first row of a collection that was replaced during every attempt to read it.</summary>
internal sealed class KeyKeepsChangingException(BucketKey key)
    : Exception($"the key {key.Key} of bucket {key.Bucket} is left out: it changed during every attempt to read it.");
