using KvStore.TestSupport.Processes;

namespace KvStore.TestSupport.Load;

/// <summary>The schedule of one client of a <see cref="LoadLoop"/>. Only that client uses it.</summary>
internal sealed class LoadTurns(LoadLoop load, int client)
{
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private long _taken;

    /// <summary>The client's number, from 0.</summary>
    public int Client => client;

    /// <summary>The number of the current operation among those of all clients, from 0.</summary>
    public long Operation { get; private set; }

    /// <summary>When the current operation was due, in seconds since the load began.</summary>
    public double Due { get; private set; }

    /// <summary>The time since then. At a fixed rate, a stall thus shows in every operation that it delays.</summary>
    public long LatencyNanoseconds => (long)(1e9 * (Now - Due));

    private double Now => load.Clock.Elapsed.TotalSeconds;

    /// <summary>Blocks until the next operation is due. Returns false if the load is over.</summary>
    public bool Next()
    {
        if (!Advance()) return false;
        if (load.Rate > 0) Posix.SleepUntil(load.Clock, Due);
        return true;
    }

    /// <summary>Like <see cref="Next"/>, without blocking, and precise only to a millisecond.</summary>
    public async ValueTask<bool> NextAsync()
    {
        if (!Advance()) return false;
        if (load.Rate > 0 && TimeSpan.FromSeconds(Due - Now) is var wait && wait > TimerResolution)
        {
            using var pace = new PeriodicTimer(wait);
            await pace.WaitForNextTickAsync();
        }
        return true;
    }

    private bool Advance()
    {
        Operation = client + _taken++ * load.Clients;
        Due = load.Rate > 0 ? Operation / load.Rate : Now;
        return Due < load.Seconds && !load.IsStopped;
    }
}
