using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Compactions;

public class WriteBurstSpec
{
    [Theory]
    [InlineData(64 << 20, true)]
    [InlineData(128 << 10, false)]
    public void A_burst_stays_in_level_0_until_it_ends_or_has_the_size_of_level_1(long levelBytes, bool stays)
    {
        var scheduler = new ManualScheduler();
        var random = new Random(1);
        var model = new Dictionary<int, byte[]?>();
        var options = new EngineOptions
        {
            FileSystem = new MemoryFileSystem(), Scheduler = () => scheduler, ReserveBytes = 0, Durability = Durability.None,
            MemtableBytes = 32 << 10, LevelBaseBytes = levelBytes, BurstPause = TimeSpan.FromSeconds(5),
        };
        using LsmStore store = LsmStore.Open("/store", options);
        for (int i = 0; i < 4000; i++)
        {
            int key = random.Next(2000);
            if ((model[key] = i % 7 == 0 ? null : new byte[200 + (i % 200)]) is { } value)
                store.Put(BitConverter.GetBytes(key), value);
            else
                store.Delete(BitConverter.GetBytes(key));
            scheduler.RunAll();
        }

        Assert.InRange(store.Statistics().Levels[0].Tables, 0, 6);
        Assert.Equal(stays, store.Statistics().Levels.Skip(1).All(level => level.Tables == 0));
        scheduler.Advance(2 * options.BurstPause);
        scheduler.RunAll();
        Assert.InRange(store.Statistics().Levels[0].Tables, 0, stays ? 0 : 3);
        Assert.All(model, entry => Assert.Equal(entry.Value?.Length, store.Get(BitConverter.GetBytes(entry.Key))?.Length));
    }
}
