using System.Text;
using KvStore.Storage;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>Another node's engine, in memory, from which a test takes images of one key range.</summary>
internal sealed class ImageSource(byte[] begin, byte[] end) : IDisposable
{
    public LsmStore Store { get; } = NewStore();

    public static LsmStore NewStore() => LsmStore.Open("/store", new EngineOptions
    {
        FileSystem = new MemoryFileSystem(),
        Scheduler = () => new ManualScheduler(),
        MemtableBytes = 1 << 20,
        TargetTableBytes = 1 << 20,
        ReserveBytes = 0,
        Durability = Durability.None,
    });

    public byte[] KeyOf(string name) => [.. begin, .. Encoding.ASCII.GetBytes(name)];

    public void Put(LsmStore store, string name, string value) =>
        store.Put(KeyOf(name), Encoding.ASCII.GetBytes(value)).ThrowIfRefused();

    /// <summary>Gives the source overwritten and deleted keys in several tables, under sequence numbers above 2,000.</summary>
    /// <returns>The range, as <see cref="Describe"/> shows it.</returns>
    public string WriteHistory()
    {
        for (var i = 0; i < 2000; i++) Put(Store, "overwritten", "old");
        Put(Store, "deleted", "old");
        Put(Store, "range-deleted", "old");
        Put(Store, "kept", "source");
        Store.Compact();
        Put(Store, "overwritten", "new");
        Store.Delete(KeyOf("deleted"));
        Store.Write(new WriteBatch().DeleteRange(KeyOf("range"), KeyOf("rangf")));
        return "kept=source overwritten=new";
    }

    /// <summary>Adds incompressible values of 10,000 bytes.</summary>
    public void Fill(int values)
    {
        var random = new Random(values);
        var value = new byte[10_000];
        for (var i = 0; i < values; i++)
        {
            random.NextBytes(value);
            Store.Put(KeyOf($"~{i:D6}"), value).ThrowIfRefused();
        }
    }

    public void ReplaceIn(LsmStore receiver) => Move(Store, receiver, begin, end);

    public static void Move(LsmStore source, LsmStore receiver, byte[] begin, byte[] end)
    {
        using var export = source.Images.Export(begin, end);
        export.Prepare(default);
        var bytes = new byte[export.Length];
        export.Read(0, bytes);
        using var import = receiver.Images.BeginImport(begin, end);
        import.Append(bytes);
        import.Finish();
        import.Commit();
    }

    /// <summary>Lists the range in a store. The values of <see cref="Fill"/> are only counted.</summary>
    public string Describe(LsmStore store)
    {
        List<string> shown = [];
        var filled = 0;
        using var entries = store.NewIterator(new IterateOptions { Prefix = begin });
        for (entries.SeekToFirst(); entries.Valid; entries.Next())
        {
            var name = Encoding.ASCII.GetString(entries.Key[begin.Length..]);
            if (name.StartsWith('~')) filled++;
            else shown.Add($"{name}={Encoding.ASCII.GetString(entries.Value)}");
        }
        if (filled > 0) shown.Add($"+{filled}");
        return string.Join(' ', shown);
    }

    public void Dispose() => Store.Dispose();
}
