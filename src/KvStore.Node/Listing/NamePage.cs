using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Listing;

/// <summary>Reads one bounded page of a partition's key names, to build its <see cref="NameIndex"/>. Runs on a scanner.</summary>
internal static class NamePage
{
    private const int MaxNames = 1024, MaxBytes = 1 << 20;

    public static (NameIndex.NamesRead Page, long BytesRead) Read(LsmStore store, NameIndex.ReadNames request)
    {
        var (names, bytes) = (new List<BucketKey>(), 0L);
        try
        {
            using var states = store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(request.Partition), LowerBound = request.From, FillCache = false });
            for (states.SeekToFirst(); states.Valid && names.Count < MaxNames && bytes < MaxBytes; states.Next())
            {
                bytes += states.Key.Length + states.Value.Length;
                if (DataKeys.TryReadState(states.Key, out _, out var name)) names.Add(name);
            }
            return (new NameIndex.NamesRead(request.WriterId, names, states.Valid ? states.Key.ToArray() : null), bytes);
        }
        catch (StorageException)
        {
            // The index stays incomplete, and listings report the damage.
            return (new NameIndex.NamesRead(request.WriterId, Names: null, Next: null), bytes);
        }
    }
}
