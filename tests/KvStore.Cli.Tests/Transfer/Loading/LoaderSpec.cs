using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Loading;

public sealed class LoaderSpec
{
    private readonly List<int> _saved = [];
    private readonly TaskCompletionSource<int>[] _writes = [new(), new(), new()];

    [Fact]
    public async Task The_position_advances_in_the_order_of_sending()
    {
        using var loader = LoaderOf(new WindowSize(Requests: 3));
        var run = loader.Run(() => SendAll(loader));

        _writes[2].SetResult(3);
        _writes[1].SetResult(2);
        Assert.Empty(_saved);
        _writes[0].SetResult(1);
        await run;

        Assert.Equal([1, 2, 3], _saved);
    }

    [Fact]
    public async Task The_position_never_passes_a_failed_write()
    {
        using var loader = LoaderOf(new WindowSize(Requests: 3));
        var run = loader.Run(() => SendAll(loader));

        _writes[0].SetResult(1);
        _writes[1].SetException(new IOException());
        _writes[2].SetResult(3);

        await Assert.ThrowsAsync<IOException>(() => run);
        Assert.Equal([1], _saved);
    }

    [Fact]
    public async Task The_writes_in_flight_are_recorded_when_the_input_fails()
    {
        using var loader = LoaderOf(new WindowSize(Requests: 3));
        var run = loader.Run(async () =>
        {
            await loader.Send(() => _writes[0].Task);
            throw new InvalidDataException();
        });

        _writes[0].SetResult(1);

        await Assert.ThrowsAsync<InvalidDataException>(() => run);
        Assert.Equal([1], _saved);
    }

    [Fact]
    public async Task No_result_follows_one_that_could_not_be_recorded()
    {
        var progress = new ProgressRecord<int>(0, position => position == 1 ? throw new IOException() : Save(position), Always);
        using var loader = new Loader<int, int>(new WindowSize(Requests: 2), progress, (_, result) => result);
        var run = loader.Run(() => SendAll(loader));

        _writes[1].SetResult(2);
        _writes[0].SetResult(1);

        await Assert.ThrowsAsync<IOException>(() => run);
        Assert.Empty(_saved);
    }

    [Theory]
    [InlineData(2, 100, 2)]
    [InlineData(100, 25, 2)]
    [InlineData(100, 5, 1)]
    public void The_window_limits_the_writes_in_flight_but_admits_one_of_any_weight(int requests, long weight, int expected)
    {
        using var loader = LoaderOf(new WindowSize(requests, weight));
        var started = 0;

        var run = loader.Run(async () =>
        {
            foreach (var write in _writes) await loader.Send(() => Start(write), weight: 10);
        });

        Assert.False(run.IsCompleted);
        Assert.Equal(expected, started);

        Task<int> Start(TaskCompletionSource<int> write)
        {
            started++;
            return write.Task;
        }
    }

    [Fact]
    public async Task The_stored_bound_covers_a_write_before_it_is_sent_and_is_exact_at_the_end()
    {
        var bound = 0L;
        var limit = new SendLimit(done: 0, earlier: 0, rate: null, SaveBound);
        using var loader = new Loader<long, long>(new WindowSize(Requests: 1), ProgressRecord.InMemory(0L), (_, seen) => seen)
        {
            Limit = limit,
        };

        await loader.Run(() => loader.Send(Write, units: 5));

        Assert.Equal(5, bound);

        Task<long> Write()
        {
            Assert.InRange(bound, 5, long.MaxValue);
            return Task.FromResult(bound);
        }

        Task SaveBound(long sent)
        {
            bound = sent;
            return Task.CompletedTask;
        }
    }

    private static bool Always(int saved, int reached, TimeSpan sinceSaved) => true;

    private Task Save(int position)
    {
        _saved.Add(position);
        return Task.CompletedTask;
    }

    private Loader<int, int> LoaderOf(WindowSize size) =>
        new(size, new ProgressRecord<int>(0, Save, Always), (_, result) => result);

    private async Task SendAll(Loader<int, int> loader)
    {
        foreach (var write in _writes) await loader.Send(() => write.Task);
    }
}
