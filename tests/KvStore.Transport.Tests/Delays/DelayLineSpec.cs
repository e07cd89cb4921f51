using KvStore.Transport.Delays;

namespace KvStore.Transport.Tests.Delays;

/// <summary>Tests one direction of an emulated connection in virtual time.</summary>
public sealed class DelayLineSpec
{
    private readonly ManualClock _clock = new();
    private readonly SitePath _path;
    private readonly DelayLine _line;

    public DelayLineSpec()
    {
        _line = new DelayLine(_path = new SitePath(_clock));
        _path.Set(roundTripMs: 80, jitterMs: 0, isCut: false);
    }

    [Fact]
    public async Task Bytes_arrive_after_half_the_round_trip()
    {
        await Write([7]);
        _clock.Advance(39);
        Assert.Null(await Arrived());
        _clock.Advance(1);
        Assert.Equal([7], (await Arrived())!);
    }

    [Fact]
    public async Task Jitter_neither_reorders_bytes_nor_adds_up()
    {
        _path.Set(80, jitterMs: 20, isCut: false);
        for (byte i = 0; i < 200; i++) await Write([i]);
        _clock.Advance(60);
        for (byte i = 0; i < 200; i++) Assert.Equal([i], (await Arrived())!);
    }

    [Fact]
    public async Task A_cut_holds_the_bytes_in_flight_and_the_end_of_the_stream()
    {
        await Write([7]);
        _line.End();
        _clock.Advance(60_000);
        foreach (var expected in (byte[][])[[7], []])
        {
            _path.Set(80, 0, isCut: true);
            Assert.Null(await Arrived());
            _path.Set(80, 0, isCut: false);
            Assert.Equal(expected, (await Arrived())!);
        }
    }

    [Fact]
    public async Task A_writer_waits_only_for_a_full_line()
    {
        Assert.True(Write(new byte[DelayLine.MaxBytes]).IsCompletedSuccessfully);
        var more = Write([7]);
        Assert.False(more.IsCompleted);
        _clock.Advance(40);
        await Arrived();
        await more.WaitAsync(TestSystem.Timeout);
    }

    private Task Write(byte[] bytes) => _line.Write(bytes, CancellationToken.None).AsTask();

    /// <summary>Consumes the next bytes. Returns null if a reader would have to wait.</summary>
    private async Task<byte[]?> Arrived()
    {
        var next = _line.Peek(CancellationToken.None).AsTask();
        if (!next.IsCompleted) return null;
        var bytes = (await next).ToArray();
        _line.Consume(bytes.Length);
        return bytes;
    }
}
