namespace KvStore.Redis.Server.Info;

/// <summary>The size of a bucket that has a limit, and the largest that this node has counted. Both are 0 otherwise.</summary>
internal readonly record struct BucketSize(long Bytes, long PeakBytes);
