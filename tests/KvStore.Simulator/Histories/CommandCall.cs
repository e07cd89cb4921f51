using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Histories;

/// <summary>One INCR as its client saw it.</summary>
/// <param name="Key">The counter.</param>
/// <param name="Sent">The time of the first attempt.</param>
/// <param name="Heard">The time at which the reply arrived or the client gave up.</param>
/// <param name="Result">The outcome.</param>
/// <param name="Answer">The value after the increment; null unless it succeeded and its reply is known.</param>
internal sealed record CommandCall(BucketKey Key, TimeSpan Sent, TimeSpan Heard, RequestResult Result, long? Answer);
