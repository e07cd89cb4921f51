using System.Runtime.ExceptionServices;
using KvStore.Node.Calls;
using KvStore.Transport.Connections;

namespace KvStore.Redis.Server.Statistics;

/// <summary>
/// Counts Redis commands when they finish, and not when their replies are written: a client with a short timeout has left before
/// its command fails. Thread-safe.
/// </summary>
internal static class CommandOutcomes
{
    /// <param name="tally">The port's counts.</param>
    /// <param name="command">The command's name.</param>
    /// <param name="result">The reply, or an <see cref="ExceptionDispatchInfo"/>.</param>
    /// <param name="duration">The time until the command finished or blocked.</param>
    public static void Count(RequestTally tally, string command, object result, TimeSpan duration)
    {
        // Health checks fail on purpose while a node is not ready.
        if (command is "PING" or "ECHO") return;
        if (result is ExceptionDispatchInfo { SourceException: var problem })
        {
            if (Disconnects.Include(problem)) tally.CountAbandoned(duration);
            else tally.Count(hasFailed: true);
            return;
        }
        tally.Count(hasFailed: result is RespReply.Error { Code: "TRYAGAIN" or "BUSY" or "UNKNOWN" or "LOADING" });
    }
}
