using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>Reads the records of acceptors. A null result means that the record is unreadable. Thread-safe.</summary>
internal static class RegisterRecords
{
    /// <param name="bytes">Null when there is no record.</param>
    public static AcceptorState<RegisterValue>? StateOf(byte[]? bytes)
    {
        try
        {
            return bytes is null ? AcceptorState<RegisterValue>.Empty : WireCodec.DecodeRegister(bytes);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Reads a partition's floor. May block on the disk.</summary>
    public static RegisterFloor? FloorOf(NodeDisk disk, PartitionId partition)
    {
        if (disk.TryReadRecord(DataKeys.Floor(partition), mayWait: true, out var bytes) != RecordLookup.Done) return null;
        try
        {
            return bytes is null ? RegisterFloor.None : WireCodec.DecodeFloor(bytes);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
