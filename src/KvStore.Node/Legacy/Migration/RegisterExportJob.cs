using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Core.StrongCalls;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Migration;

/// <summary>
/// Reads frozen registers for a log's leader. If one cannot be read, the whole request is refused: it must not count as absent.
/// </summary>
internal sealed class RegisterExportJob(
    IActorRef replyTo, NodeId self, LogProtocol.ExportRegisters request, BucketDefinition bucket, RegisterFloor floor)
    : DiskJob(replyTo, request.Partition)
{
    private const int MaxRecords = 512;
    private const int MaxBytes = 1 << 20;

    public override bool Scans => request.Keys.Count == 0;

    protected override (object, long) Run(LsmStore store)
    {
        try
        {
            return (Read(store) is { } page ? new LogProtocol.RegistersExported(self, page) : Unreadable(), 0);
        }
        catch (StorageException)
        {
            return (Unreadable(), 0);
        }
    }

    private RegisterPage? Read(LsmStore store)
    {
        var (registers, bytes) = (new List<FrozenRegister>(), 0L);
        foreach (var (key, record) in Scans ? Page(store) : Named(store))
        {
            if (registers.Count == MaxRecords || bytes >= MaxBytes)
                return new RegisterPage(registers, IsLast: false, floor.Version);
            if (key.IsNone || RegisterRecords.StateOf(record)?.Since(bucket.CreatedAt) is not { } state) return null;
            if (state.Value is not { } value) continue;
            if (PackedMembers.Of(value.Type, value.Data) is { Members: null }) return null;
            registers.Add(new FrozenRegister(key, state.Accepted, value));
            bytes += record!.Length;
        }
        return new RegisterPage(registers, IsLast: true, floor.Version);
    }

    private IEnumerable<(Key Key, byte[]? Record)> Named(LsmStore store) =>
        request.Keys.Select(key => (key, store.Get(DataKeys.Register(Partition, new BucketKey(bucket.Name, key)))));

    private IEnumerable<(Key Key, byte[]? Record)> Page(LsmStore store)
    {
        using var records = store.NewIterator(
            new IterateOptions { Prefix = DataKeys.Registers(Partition, bucket.Name), FillCache = false });
        if (request.After.IsNone) records.SeekToFirst();
        else records.Seek([.. DataKeys.Register(Partition, new BucketKey(bucket.Name, request.After)), 0]);
        for (; records.Valid; records.Next())
            yield return (DataKeys.TryReadRegister(records.Key, out var name) ? name.Key : default, records.Value.ToArray());
    }

    private ReplicaProtocol.ReplicaRefused Unreadable() => new(self, Refusal.Unreadable, request.Epoch);
}
