using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Tests;

/// <summary>A reader of the log gets each image that has replaced a key range, in its place, or learns that it cannot.</summary>
public sealed class ImageRetentionSpec : IDisposable
{
    private const int Limit = 600 << 10;

    private readonly LoggedNode _node = new(limit: Limit);
    private readonly ImageSource _source = new("m"u8.ToArray(), "n"u8.ToArray());
    private readonly ulong _start;

    public ImageRetentionSpec()
    {
        _start = _node.Take().Sequence;
        _source.Put(Store, "local", "old");
    }

    private LsmStore Store => _node.Data.Store;

    public void Dispose()
    {
        _node.Dispose();
        _source.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(1 << 20)]
    public void An_image_is_replayed_in_its_place_even_after_its_tables_were_compacted(int maxBytes)
    {
        _source.WriteHistory();
        _source.ReplaceIn(Store);
        _source.Put(Store, "kept", "receiver");
        _node.Compact();

        Assert.Equal("kept=receiver overwritten=new", Replayed(_node, maxBytes));

        _node.Log.Release("a", _node.Seal().Sequence);
        Assert.Empty(ImageFiles(_node));
        Assert.Equal(0, _node.Log.RetainedBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_power_failure_at_any_step_the_log_has_exactly_what_the_store_has(bool isEmpty)
    {
        var replaced = isEmpty ? "" : _source.WriteHistory();
        _node.Seal();
        List<MemoryFileSystem> disks = [];
        _node.Calls.Done = call =>
        {
            if (!call.Changes) return;
            foreach (var share in (double[])[0, 0.5, 1])
                disks.Add(_node.Files.AfterCrash(new CrashPlan(share, 512, disks.Count)));
        };
        _source.ReplaceIn(Store);
        _node.Compact();
        _node.Calls.Done = null;

        var outcomes = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var disk in disks)
        {
            using var restarted = new LoggedNode(disk);
            restarted.Compact();
            using var again = new LoggedNode(restarted.AfterPowerFailure());
            var held = _source.Describe(again.Data.Store);
            Assert.Equal(held, Replayed(again));
            outcomes.Add(held);
            again.Log.Release("a", again.Seal().Sequence);
            Assert.Empty(ImageFiles(again));
        }
        Assert.Equal([replaced, "local=old"], outcomes);
    }

    [Fact]
    public void A_replace_that_finds_the_disk_full_at_any_step_is_in_the_log_only_if_it_was_made()
    {
        _source.WriteHistory();
        _node.Seal();
        var outcomes = new SortedSet<string>(StringComparer.Ordinal);
        for (var step = 0; !outcomes.Contains("kept=source overwritten=new, in the log"); step++)
        {
            using var node = new LoggedNode(_node.AfterPowerFailure());
            node.Data.Store.Flush();
            var changes = 0;
            node.Calls.Plan = call => IsAllocation(call) && changes++ == step ? Fault.NoSpace : Fault.None;
            var failure = Record.Exception(() => _source.ReplaceIn(node.Data.Store));
            node.Calls.Plan = null;
            Assert.True(failure is null or DiskFullException, $"{failure}");
            var held = _source.Describe(node.Data.Store);
            var replayed = Replayed(node);
            Assert.Equal(held, replayed ?? held);
            outcomes.Add($"{held}, {(replayed is null ? "needs a base" : "in the log")}");
        }
        Assert.Contains("local=old, in the log", outcomes);
        Assert.Contains("kept=source overwritten=new, needs a base", outcomes);

        static bool IsAllocation(FileCall call) =>
            call.Operation is FileOperation.Create or FileOperation.Write or FileOperation.Link;
    }

    [Fact]
    public void An_image_counts_toward_the_limit_only_once_the_store_has_deleted_its_tables()
    {
        _source.Fill(100);
        _source.ReplaceIn(Store);
        _node.Seal();
        using var restarted = new LoggedNode(_node.AfterPowerFailure(), Limit);
        foreach (var node in (LoggedNode[])[_node, restarted])
        {
            Assert.Equal("+100", Replayed(node));
            Assert.InRange(node.Log.RetainedBytes, 1, Limit);

            node.Data.Store.Write(new WriteBatch().DeleteRange("m"u8, "n"u8));
            node.Compact();

            Assert.Null(Replayed(node));
            Assert.Empty(ImageFiles(node));
            Assert.Equal(0, node.Log.RetainedBytes);
        }
    }

    [Theory]
    [InlineData(".image", false)]
    [InlineData(".imported", false)]
    [InlineData(".imported", true)]
    public void A_damaged_image_is_never_served_to_its_end(string suffix, bool isDeleted)
    {
        _source.WriteHistory();
        _source.ReplaceIn(Store);
        _node.Compact();
        var path = $"/data/{ImageFiles(_node).First(name => name.EndsWith(suffix, StringComparison.Ordinal))}";
        if (isDeleted) _node.Files.Delete(path);
        else _node.Files.FlipBit(path, bit: 100);

        Assert.Null(Replayed(_node, maxBytes: 100));
    }

    [Fact]
    public void A_reader_of_release_0_4_0_needs_a_new_checkpoint_and_could_not_parse_the_entries()
    {
        _source.WriteHistory();
        _source.ReplaceIn(Store);
        var end = _node.Seal().Sequence;

        Assert.Null(_node.Log.Read("a", _start, end, int.MaxValue));

        var entries = LogEntries.In(_node.Log.Read("a", _start, end, int.MaxValue, imageOffset: 0)!.Bytes).ToList();
        var image = entries.FindIndex(entry => entry.Image is not null);
        ReadOnlySpan<byte> rest = _node.Log.Read("a", entries[image].First - 1, end, 1, imageOffset: 0)!.Bytes.Span;
        rest = rest[Varint.Read(rest, out ulong _)..];
        rest = rest[Varint.Read(rest, out ulong count)..];
        Varint.Read(rest, out ulong length);
        Assert.True(count > length, "That release rejects only a count above the length.");
        Assert.True(entries[image + 1] is { Count: > 0, Operations.IsEmpty: true });
    }

    [Fact]
    public void An_offset_outside_an_image_needs_a_new_checkpoint()
    {
        _source.WriteHistory();
        _source.ReplaceIn(Store);
        var end = _node.Seal().Sequence;
        var entries = LogEntries.In(_node.Log.Read("a", _start, end, int.MaxValue, imageOffset: 0)!.Bytes);
        var image = entries.First(entry => entry.Image is not null);

        Assert.Null(_node.Log.Read("a", _start, end, int.MaxValue, imageOffset: 1));
        Assert.Null(_node.Log.Read("a", image.First - 1, end, int.MaxValue, imageOffset: -1));
        Assert.Null(_node.Log.Read("a", image.First - 1, end, int.MaxValue, image.Image!.ImageLength));
    }

    [Fact]
    public void An_image_may_begin_again_but_not_lack_a_part()
    {
        var expected = _source.WriteHistory();
        _source.ReplaceIn(Store);
        var piece = _node.Log.Read("a", _start, _node.Seal().Sequence, int.MaxValue, imageOffset: 0)!;
        var whole = LogEntries.In(piece.Bytes).First(entry => entry.Image is not null).Image!;
        using var copy = ImageSource.NewStore();
        using var images = new ImageReplay(copy);

        images.Add(whole with { Bytes = whole.Bytes[..10] });
        Assert.Throws<BackupException>(images.RequireNoneUnfinished);
        Assert.Throws<BackupException>(() => images.Add(whole with { Offset = 11, Bytes = whole.Bytes[11..] }));
        images.Add(whole);

        Assert.Equal(expected, _source.Describe(copy));
    }

    private static IEnumerable<string> ImageFiles(LoggedNode node) =>
        node.Files.List("/data").Where(name => Path.GetExtension(name) is ".image" or ".imported" or ".adding" or ".removing");

    /// <summary>Returns null if the log was not kept.</summary>
    private List<LogEntry>? LogOf(LoggedNode node, int maxBytes)
    {
        List<LogEntry> entries = [];
        var end = node.Seal().Sequence;
        var offset = 0L;
        for (var after = _start; after < end;)
        {
            if (node.Log.Read("a", after, end, maxBytes, offset) is not { } piece) return null;
            foreach (var entry in LogEntries.In(piece.Bytes))
            {
                Assert.Equal(after + 1, entry.First);
                Assert.InRange(entry.Image?.Bytes.Length ?? 0, 0, maxBytes);
                after = entry.Last;
                offset = entry.Image is { IsLast: false } part ? part.NextOffset : 0;
                entries.Add(entry);
            }
            Assert.Equal(piece.Last, after);
        }
        return entries;
    }

    /// <summary>Applies a node's log to an empty store, and describes the range. Null if the log was not kept.</summary>
    private string? Replayed(LoggedNode node, int maxBytes = 1 << 20)
    {
        if (LogOf(node, maxBytes) is not { } entries) return null;
        using var copy = ImageSource.NewStore();
        using var images = new ImageReplay(copy);
        foreach (var entry in entries)
        {
            var batch = new WriteBatch();
            entry.AddTo(batch);
            copy.Write(batch).ThrowIfRefused();
            if (entry.Image is { } part) images.Add(part);
        }
        return _source.Describe(copy);
    }
}
