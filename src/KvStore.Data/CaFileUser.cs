namespace KvStore.Data;

/// <summary>The part of a node that reads a CA file. The values are stored.</summary>
internal enum CaFileUser : byte
{
    Remoting = 0,
    Listeners = 1,
}
