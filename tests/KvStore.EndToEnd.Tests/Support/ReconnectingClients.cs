using System.Net.Sockets;

namespace KvStore.EndToEnd;

/// <summary>
/// Clients that repeat a step. While its own node is down, a client uses the next one, so that it can release a lock. It returns
/// as soon as possible, so that the clients cannot all end up at a node that is then paused. Used by one test.
/// </summary>
internal sealed class ReconnectingClients : IAsyncDisposable
{
    private readonly LoadLoop _load;
    private long _completed;

    /// <param name="ports">The Redis ports of the nodes.</param>
    /// <param name="count">The number of clients.</param>
    /// <param name="step">Receives the connection and the client's number. Returns whether all its commands succeeded.</param>
    public ReconnectingClients(int[] ports, int count, Func<RespClient, int, Task<bool>> step)
    {
        _load = new LoadLoop(count);
        _load.Start(turns => Run(ports, turns.Client, step));
    }

    public long Completed => Interlocked.Read(ref _completed);

    /// <summary>Waits until this many further steps have succeeded.</summary>
    public Task Go(int steps)
    {
        var target = Completed + steps;
        return _load.Until(() => Completed >= target, $"{steps} more steps have succeeded");
    }

    /// <summary>Stops the clients, and throws the failed assertion of a step, if any.</summary>
    public async ValueTask DisposeAsync() => await _load.Stop();

    private async Task Run(int[] ports, int client, Func<RespClient, int, Task<bool>> step)
    {
        // Limits the rate of attempts at a node that refuses at once.
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!_load.IsStopped)
        {
            await RunAt(ports[client % ports.Length], maxSteps: long.MaxValue);
            await RunAt(ports[(client + 1) % ports.Length], maxSteps: 1);
        }

        async Task RunAt(int port, long maxSteps)
        {
            try
            {
                using var connection = await RespClient.Connect(port);
                for (long steps = 0; steps < maxSteps && !_load.IsStopped; steps++)
                {
                    if (await step(connection, client)) Interlocked.Increment(ref _completed);
                    else await pace.WaitForNextTickAsync();
                }
            }
            catch (Exception lost) when (lost is IOException or SocketException)
            {
                await pace.WaitForNextTickAsync();
            }
        }
    }
}
