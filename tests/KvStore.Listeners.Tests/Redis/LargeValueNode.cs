namespace KvStore.Listeners.Tests.Redis;

/// <summary>
/// A node with memtables of the default size. One large value would fill a test node's small memtable, and the engine refuses
/// writes while its flushes are behind.
/// </summary>
public sealed class LargeValueNode : RespNode
{
    public LargeValueNode() => Settings = ["kv-store.storage.memtable-bytes=auto"];
}
