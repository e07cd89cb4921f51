namespace KvStore.Core.Links;

/// <summary>
/// Identifies a peer's request. It includes the process, because the number alone could match a late reply to a request of the
/// peer's next process.
/// </summary>
internal readonly record struct LinkRequestId(ulong Process, ulong Correlation);
