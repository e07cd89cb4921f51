using System.Globalization;

namespace KvStore.EndToEnd.Restoring;

/// <summary>Shifts the wall clock of one process with a preloaded library. The machine's clock is not changed.</summary>
internal static class WrongClock
{
    private const string Source = """
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        int clock_gettime(clockid_t clock, struct timespec *time)
        {
            int result = syscall(SYS_clock_gettime, clock, time);
            if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) time->tv_sec += HOURS * 3600;
            return result;
        }
        """;

    /// <summary>Takes effect at the node's next start.</summary>
    public static async Task Set(RealNode node, int hours)
    {
        var library = Path.Combine(Directory.CreateDirectory(node.Folder).FullName, "clock.so");
        (await Programs.Run("cc", ["-shared", "-fPIC", $"-DHOURS={hours}", "-o", library, "-xc", "-"], Source))
            .EnsureSuccess("cc");
        node.ConfigureEnvironment = environment => environment["LD_PRELOAD"] = library;
    }

    public static async Task AssertOff(RealNode node, int hours)
    {
        using var client = await RespClient.Connect(node.Ports.Resp);
        var info = (await client.Ask("INFO", "server")).Text!;
        var microseconds = info.Split("server_time_usec:")[1].Split('\r')[0];
        var seconds = long.Parse(microseconds, CultureInfo.InvariantCulture) / 1_000_000;
        Assert.Equal(hours, (int)Math.Round((DateTimeOffset.FromUnixTimeSeconds(seconds) - DateTimeOffset.UtcNow).TotalHours));
    }
}
