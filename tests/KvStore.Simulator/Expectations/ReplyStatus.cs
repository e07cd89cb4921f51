namespace KvStore.Simulator.Expectations;

/// <summary>What a reply promises about its request.</summary>
internal enum ReplyStatus
{
    /// <summary>There is no reply, or it says that the request may take effect.</summary>
    Unknown,
    Acknowledged,

    /// <summary>Nothing was changed.</summary>
    Refused,
}
