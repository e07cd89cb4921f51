namespace KvStore.Node.Sending;

/// <summary>The clock readings that the replies of one pass share. Both follow the arrival of all its replies.</summary>
internal struct ReplyTime(long timestamp)
{
    public readonly long Timestamp => timestamp;

    /// <summary>The time for expiry. The first reply that needs it sets it.</summary>
    public long? UnixMilliseconds { get; set; }
}
