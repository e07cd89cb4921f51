using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Images;

/// <summary>Tests both sides of the transfer of an image, separately and over a network that loses messages.</summary>
public sealed class ImageTransferSpec
{
    private static readonly ImageOptions Options = new() { ChunkBytes = 10, WindowBytes = 100, MaxWindowBytes = 400 };
    private static readonly NodeId Peer = Rings.Node(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ImageFetch _receiver = new(OpenOf(1), Options);
    private readonly List<FetchEffect> _fetch = [];
    private readonly List<ExportEffect> _export = [];
    private ImageSource _source;
    private ulong _lastExport;

    public ImageTransferSpec() => _source = new ImageSource(Options, () => ++_lastExport);

    private IEnumerable<ImageMessage.Read> Reads =>
        _fetch.OfType<FetchEffect.Send>().Select(send => send.Message).OfType<ImageMessage.Read>();

    private IEnumerable<ulong> Prepared => _export.OfType<ExportEffect.Prepare>().Select(prepare => prepare.Request.Fetch);

    [Theory]
    [InlineData(0, 80)]
    [InlineData(20, 200)]
    [InlineData(300, 400)]
    public void The_window_grows_with_the_round_trip(int milliseconds, int requested)
    {
        _receiver.RoundTrip = TimeSpan.FromMilliseconds(milliseconds);

        _receiver.OnMessage(new ImageMessage.Offer(1, 7, 10_000), TimeSpan.Zero, _fetch);

        Assert.Equal(requested, Reads.Sum(read => read.Length));
    }

    [Theory]
    [InlineData(32 << 20)]
    [InlineData(1 << 20)]
    [InlineData(64 << 10)]
    public void The_windows_of_a_source_fit_into_half_of_a_link(int linkBytes)
    {
        var options = new ImageOptions().WithinLink(linkBytes);

        Assert.InRange(options.MaxExports * options.WindowOf(Second), 1, linkBytes / 2);
        Assert.InRange(options.ReadBytes, 1, options.WindowOf(TimeSpan.Zero));
    }

    [Fact]
    public void The_chunks_of_another_export_are_ignored()
    {
        _receiver.OnMessage(new ImageMessage.Offer(1, 7, 10), TimeSpan.Zero, _fetch);

        _receiver.OnMessage(new ImageMessage.Offer(1, 8, 10), TimeSpan.Zero, _fetch);
        _receiver.OnMessage(new ImageMessage.Chunk(1, 8, 0, new byte[10]), TimeSpan.Zero, _fetch);

        Assert.Equal(0, _receiver.Appended);
    }

    [Fact]
    public void A_receiver_waits_while_its_source_answers_and_gives_up_when_it_is_silent()
    {
        _receiver.Start(TimeSpan.Zero, _fetch);
        _receiver.OnMessage(new ImageMessage.Waiting(1), 100 * Second, _fetch);
        _receiver.OnTick(101 * Second, _fetch);
        Assert.Empty(_fetch.OfType<FetchEffect.Fail>());

        _receiver.OnTick(100 * Second + Options.Timeout, _fetch);

        Assert.Equal(new FetchEffect.Fail(ImageFailure.TimedOut), _fetch[^1]);
    }

    [Fact]
    public void A_source_prepares_two_images_at_once_and_holds_four()
    {
        for (ulong fetch = 1; fetch <= 6; fetch++) _source.OnOpen(Peer, OpenOf(fetch), TimeSpan.Zero, _export);
        Assert.Equal([1UL, 2], Prepared);

        for (ulong export = 1; export <= 4; export++) _source.OnPrepared(export, 10, _export);
        _source.OnClose(Peer, new ImageMessage.Close(2, IsDamaged: false), _export);
        Assert.Equal([1UL, 2, 3, 4], Prepared);

        _source.OnReleased(2, _export);
        Assert.Equal([1UL, 2, 3, 4, 5], Prepared);
    }

    [Fact]
    public void The_export_of_a_silent_receiver_is_offered_again_and_then_released()
    {
        Export();

        _source.OnTick(2 * Second, _export);
        _source.OnTick(Options.Timeout, _export);

        Assert.Equal(
            [new ExportEffect.Send(Peer, new ImageMessage.Offer(1, 1, 50)), new ExportEffect.Release(1, false)], _export);
    }

    [Fact]
    public void A_source_verifies_an_export_in_which_the_receiver_has_found_damage()
    {
        Export();

        _source.OnClose(Peer, new ImageMessage.Close(1, IsDamaged: true), _export);

        Assert.Equal([new ExportEffect.Release(1, Verifies: true)], _export);
    }

    [Fact]
    public void A_read_of_another_node_or_of_an_unknown_export_or_beyond_the_end_is_not_served()
    {
        Export();

        _source.OnRead(Rings.Node(2), new ImageMessage.Read(1, 1, 0, 10), TimeSpan.Zero, _export);
        _source.OnRead(Peer, new ImageMessage.Read(1, 2, 0, 10), TimeSpan.Zero, _export);
        _source.OnRead(Peer, new ImageMessage.Read(1, 1, 41, 10), TimeSpan.Zero, _export);

        var refused = new ImageMessage.Refused(1, ImageFailure.NotReady);
        Assert.Equal([new ExportEffect.Send(Rings.Node(2), refused), new ExportEffect.Send(Peer, refused)], _export);
    }

    [Fact]
    public void An_image_arrives_whole_although_messages_are_lost_repeated_and_delayed() =>
        Seeds.Run(0, 200, fresh: 5_000, seed => Assert.IsType<FetchEffect.Finish>(new ImageTransferSpec().Transfer(seed)));

    [Fact]
    public void The_bytes_of_two_exports_are_never_mixed_if_the_source_restarts() =>
        Seeds.Run(0, 200, fresh: 5_000, seed =>
        {
            var end = new ImageTransferSpec().Transfer(seed, restarts: true);
            Assert.NotEqual(new FetchEffect.Fail(ImageFailure.TimedOut), end);
        });

    private static ImageMessage.Open OpenOf(ulong fetch) => new(fetch, new PartitionId(3), ImageKind.Keys, RingEpoch.First);

    private static byte[] BytesOf(ulong export, long offset, long length) =>
        [.. Enumerable.Range((int)offset, (int)length).Select(position => (byte)((position % 251) + (int)export))];

    private void Export()
    {
        _source.OnOpen(Peer, OpenOf(1), TimeSpan.Zero, _export);
        _source.OnPrepared(1, 50, _export);
        _export.Clear();
    }

    /// <summary>Runs a transfer in steps of 50 ms, checks the appended bytes, and returns the last effect.</summary>
    private FetchEffect Transfer(int seed, bool restarts = false)
    {
        var random = new Random(seed);
        var length = random.Next(2000);
        var restartAt = restarts ? random.Next(60) : -1;
        var network = new PriorityQueue<ImageMessage, int>();
        var appended = new List<byte>();
        _receiver.Start(TimeSpan.Zero, _fetch);
        for (var step = 0; ; step++)
        {
            var now = step * Second / 20;
            if (step == restartAt) _source = new ImageSource(Options, () => ++_lastExport);
            while (network.TryPeek(out _, out var due) && due <= step) Deliver(network.Dequeue(), now);
            _receiver.OnTick(now, _fetch);
            if (step % 20 == 0) _source.OnTick(now, _export);
            appended.AddRange(_fetch.OfType<FetchEffect.Append>().SelectMany(append => append.Bytes.ToArray()));
            Assert.All(Reads, read => Assert.InRange(read.Offset + read.Length - appended.Count, -length, Options.WindowBytes));
            if (_fetch.Find(effect => effect is FetchEffect.Finish or FetchEffect.Fail) is { } end)
            {
                var expected = end is FetchEffect.Finish ? length : appended.Count;
                Assert.Equal(BytesOf(appended.FirstOrDefault(), 0, expected), appended);
                return end;
            }
            foreach (var message in _fetch.OfType<FetchEffect.Send>().Select(send => send.Message).Concat(Serve(length)))
            {
                if (random.Next(50) > 0) network.Enqueue(message, step + 1 + random.Next(3));
                if (random.Next(10) == 0) network.Enqueue(message, step + random.Next(100));
            }
            _fetch.Clear();
        }
    }

    private void Deliver(ImageMessage message, TimeSpan now)
    {
        if (message is ImageMessage.Open open) _source.OnOpen(Peer, open, now, _export);
        else if (message is ImageMessage.Read read) _source.OnRead(Peer, read, now, _export);
        else _receiver.OnMessage(message, now, _fetch);
    }

    /// <summary>Performs the source's effects, and returns its messages.</summary>
    private List<ImageMessage> Serve(int length)
    {
        var messages = new List<ImageMessage>();
        for (var i = 0; i < _export.Count; i++)
        {
            if (_export[i] is ExportEffect.Send send) messages.Add(send.Message);
            if (_export[i] is ExportEffect.Prepare prepare) _source.OnPrepared(prepare.Export, length, _export);
            if (_export[i] is not ExportEffect.Serve { Read: var read }) continue;
            messages.AddRange(BytesOf(read.Export, read.Offset, read.Length).Chunk(Options.ChunkBytes).Select(
                (bytes, index) => new ImageMessage.Chunk(1, read.Export, read.Offset + (index * Options.ChunkBytes), bytes)));
        }
        _export.Clear();
        return messages;
    }
}
