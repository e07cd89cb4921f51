using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.EndToEnd;

/// <summary>
/// A .NET client of a given build that increments keys in the default bucket and in a strong bucket. It is their only writer, so
/// each read must return the last acknowledged value. It retries failed requests, as an application would.
/// </summary>
internal sealed class DotnetTraffic : IDisposable
{
    private const int Keys = 16;
    private readonly LoadLoop _load = new(clients: 1) { Rate = 50 };
    private readonly string _name;
    private long _done;
    private long _failed;
    private volatile bool _isDisposed;

    public DotnetTraffic(NodeBuild build, string[] nodes, string strongBucket)
    {
        _name = build.Name;
        var type = build.Cli == Programs.Cli
            ? typeof(DotnetTraffic)
            : new Libraries(Path.GetDirectoryName(build.Cli)!).LoadFromAssemblyPath(GetType().Assembly.Location)
                .GetType(GetType().FullName!)!;
        var loop = type.GetMethod(nameof(Loop), BindingFlags.NonPublic | BindingFlags.Static)!;
        Action<bool> count = isDone =>
        {
            // The next test's cluster may use the same ports, and must not receive this traffic.
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Interlocked.Increment(ref isDone ? ref _done : ref _failed);
        };
        _load.Start(turns => (Task)loop.Invoke(null, [nodes, strongBucket, _name, count, turns])!);
    }

    /// <summary>Waits until the given number of additional requests have succeeded.</summary>
    public Task Goes(int requests)
    {
        var goal = Interlocked.Read(ref _done) + requests;
        return _load.Until(() => Interlocked.Read(ref _done) >= goal, $"{goal} requests of the .NET client");
    }

    /// <summary>Stops the client after a final read of every key, and returns a summary.</summary>
    public async Task<string> Stop()
    {
        await _load.Stop();
        return $".NET client, {_name}: {_done} requests, {_failed} tried again";
    }

    public void Dispose()
    {
        _isDisposed = true;
        _ = _load.Stop();
    }

    /// <summary>The parameters use no type of the store's libraries, which differ between the builds.</summary>
    private static async Task Loop(string[] nodes, string strongBucket, string prefix, Action<bool> count, LoadTurns turns)
    {
        await using var client = await KvClient.ConnectAsync(nodes, new KvClientOptions { ConnectTimeout = Waiting.HangGuard });
        var strong = client.Strong(BucketName.Create(strongBucket));
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        var left = Keys;
        for (var step = 0; await turns.NextAsync() || left-- > 0; step++)
        {
            var key = $"{prefix}-{step % Keys}";
            var round = step / Keys;
            var read = await Repaired(() => client.GetAsync(key), result => result.IsKnown);
            Assert.Equal(round, read.Siblings.Select(value => int.Parse(value.Span)).DefaultIfEmpty().Max());
            await Repaired(() => client.PutAsync(key, $"{round + 1}", read.Context), result => result.IsDone);

            var held = await Repaired(() => strong.GetAsync(key), result => result.IsDone);
            Assert.Equal(($"{round}", (ulong)round), (held.Text ?? "0", held.Version));
            // After an unknown outcome, the retry may report a mismatch with the client's own write.
            await Repaired(() => strong.CompareAndSetAsync(key, held.Version, $"{round + 1}"), result =>
                result.IsDone || result.Text == $"{round + 1}");
        }

        async Task<T> Repaired<T>(Func<Task<T>> request, Func<T, bool> isDone)
        {
            var waited = Stopwatch.StartNew();
            while (true)
            {
                var result = await request();
                count(isDone(result));
                if (isDone(result)) return result;
                Assert.True(waited.Elapsed < Waiting.HangGuard, $"a request of {prefix} keeps failing: {result}");
                await again.WaitForNextTickAsync();
            }
        }
    }

    /// <summary>The libraries of another build, in place of those that the tests were built with.</summary>
    private sealed class Libraries(string folder) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            Path.Combine(folder, $"{assemblyName.Name}.dll") is var file && File.Exists(file) ? LoadFromAssemblyPath(file) : null;
    }
}
