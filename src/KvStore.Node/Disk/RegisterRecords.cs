using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Data;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>Reads what acceptors have stored. Null stands for a record that is there and cannot be read. Any thread.</summary>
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

    /// <summary>Waits for the disk.</summary>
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
