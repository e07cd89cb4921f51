using KvStore.Core.Causality;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.HandoffStreams;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Handoff;

public sealed class HandoffProgressRecordSpec
{
    private static readonly HandoffId Stream = new(default, new NodeId(1, 1), new NodeId(2, 2), RingEpoch.None);

    private readonly MemoryFileSystem _files = new();

    /// <summary>The progress is read while an actor is created, where an exception stops the node.</summary>
    [Fact]
    public void A_stream_whose_progress_is_in_a_damaged_block_starts_from_the_beginning()
    {
        using (var intact = Open())
        {
            var complete = new HandoffProgress(After: null, IsComplete: true, VersionVector.Empty);
            intact.Put(DataKeys.Handoff(Stream), HandoffProgressRecord.BytesOf(Stream, complete));
            intact.Flush();
            Assert.True(HandoffProgressRecord.Load(intact, Stream).IsComplete);
        }
        var table = _files.List("/data").Single(name => name.EndsWith(".sst", StringComparison.Ordinal));
        _files.FlipBit($"/data/{table}", bit: 20 * 8);

        using var damaged = Open();
        Assert.Throws<CorruptionException>(() => damaged.Get(DataKeys.Handoff(Stream)));
        Assert.Equal(default, HandoffProgressRecord.Load(damaged, Stream));
    }

    private LsmStore Open() => LsmStore.Open("/data", new EngineOptions { FileSystem = _files, ReserveBytes = 0 });
}
