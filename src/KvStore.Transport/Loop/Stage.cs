namespace KvStore.Transport.Loop;

/// <summary>
/// A part of a request's path, to which <see cref="StageMeter"/> charges costs. Add new stages at the end, because
/// <c>kv bench cost</c> also reads the numbers of earlier releases.
/// </summary>
internal enum Stage
{
    /// <summary>Other actors, and the scheduling of mailboxes.</summary>
    Other,

    /// <summary>Polling the sockets.</summary>
    Loop,

    /// <summary>The Redis port: reading, parsing and replying.</summary>
    Port,

    /// <summary>The coordinator and the leaders of commands.</summary>
    Coordinator,

    /// <summary>The aggregate actors, which run quorum reads and writes.</summary>
    Quorum,

    Replica,

    Link,

    /// <summary>The storage actor, including the engine's log and memtable. Syncs run on a thread of the engine.</summary>
    Storage,

    /// <summary>The partition logs, which serve strong buckets, tables and journals.</summary>
    Log,
}
