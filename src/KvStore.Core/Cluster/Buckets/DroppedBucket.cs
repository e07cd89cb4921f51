using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>The record of a dropped or emptied bucket, for requests and data that still refer to it.</summary>
/// <param name="Name">The bucket's name.</param>
/// <param name="CreatedAt">The epoch of its creation, which distinguishes it from later buckets of the same name.</param>
/// <param name="DroppedAt">The first epoch without the bucket or its keys.</param>
internal readonly record struct DroppedBucket(BucketName Name, RingEpoch CreatedAt, RingEpoch DroppedAt);
