using System.Globalization;

namespace KvStore.Benchmarks.Bulk;

/// <summary>Measures the share of the machine's processor time that has been used since its creation.</summary>
internal sealed class ProcessorLoad
{
    private readonly (long Idle, long All, long Stolen) _start = Read();

    public double Busy =>
        Read() is var (idle, all, _) && all > _start.All ? 1 - ((double)(idle - _start.Idle) / (all - _start.All)) : 0;

    /// <summary>The share of the time for which the host of a virtual machine has withheld its processors.</summary>
    public double Stolen
    {
        get
        {
            var now = Read();
            var stolen = now.Stolen - _start.Stolen;
            return (double)stolen / Math.Max(1, stolen + now.All - _start.All);
        }
    }

    /// <summary>Waits until the compactions of earlier work have ended, for at most 20 seconds.</summary>
    public static void AwaitIdle()
    {
        for (var i = 0; i < 40; i++)
        {
            var load = new ProcessorLoad();
            Thread.Sleep(500);
            if (load.Busy * Environment.ProcessorCount < 0.6) return;
        }
    }

    /// <summary>The fields are user, nice, system, idle, iowait, irq, softirq and steal.</summary>
    private static (long Idle, long All, long Stolen) Read()
    {
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9];
        var ticks = Array.ConvertAll(fields, field => long.Parse(field, CultureInfo.InvariantCulture));
        return (ticks[3] + ticks[4], ticks[..7].Sum(), ticks[7]);
    }
}
