using KvStore.Storage.Images;

namespace KvStore.Storage.Tests.Images;

/// <summary>Replacements on several threads, beside writers, flushes and compactions on real threads.</summary>
public sealed class ConcurrentReplaceSpec
{
    private const int Rounds = 30;
    private const int Keys = 100;

    [Fact]
    public async Task Ranges_are_replaced_concurrently_while_others_are_written()
    {
        using var source = new ImageStore();
        source.Fill("deep", Keys);
        source.Deepen();
        source.Fill("upper", Keys / 2);
        using var target = new ImageStore(options => options with
        {
            Scheduler = null, MemtableBytes = 32 << 10, LevelBaseBytes = 32 << 10, TargetTableBytes = 16 << 10,
        });

        await Task.WhenAll(Enumerable.Range(0, ImageStore.Parts).Select(part => Task.Factory.StartNew(
            () => Work(part), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        target.Store.WaitForBackgroundWork();
        Assert.Null(target.Store.Failure);
        Assert.Empty(target.Store.Verify());

        // Every other part is only written. The rest are also replaced, and in some rounds deleted before that.
        void Work(int part)
        {
            byte[] image = source.ImageOf(part);
            for (int round = 0; round < Rounds; round++)
            {
                target.Fill($"round {round}", Keys, part);
                for (int number = 0; number < Keys; number++)
                    Assert.Equal($"round {round}", target.Get(part, number));
                if (part % 2 == 0)
                    continue;
                if (round % 3 == 0)
                    target.Delete(part);
                using RangeImport import = target.Receive(part, image);
                import.Commit();
                target.AssertSameAs(source, part);
            }
        }
    }
}
