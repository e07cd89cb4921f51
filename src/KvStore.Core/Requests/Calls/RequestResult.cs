namespace KvStore.Core.Calls;

/// <summary>Whether a write or a command took effect. The values are part of the wire format.</summary>
internal enum RequestResult : byte
{
    /// <summary>It was applied once, and the required number of replicas acknowledged it.</summary>
    Done = 0,

    /// <summary>It changed nothing, and never will.</summary>
    NotDone = 1,

    /// <summary>It may have been applied, or may still be. A retry with the same request id is safe.</summary>
    Unknown = 2,
}
