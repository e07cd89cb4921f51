namespace KvStore.Core.Buckets;

/// <summary>The refusal of a bucket change. Nothing was changed.</summary>
/// <param name="Problem">The machine-readable reason.</param>
/// <param name="Words">A message that states the problem and what to do instead.</param>
internal sealed record BucketRefusal(BucketProblem Problem, string Words);
