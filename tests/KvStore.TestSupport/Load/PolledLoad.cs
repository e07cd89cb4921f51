using System.Diagnostics;
using System.Net.Sockets;
using KvStore.TestSupport.Processes;

namespace KvStore.TestSupport.Load;

/// <summary>
/// Drives many connections at full speed on the calling thread. Unlike in a <see cref="LoadLoop"/>, a request costs no switch
/// between threads, which matters where the load takes its CPU time from the servers that it measures.
/// </summary>
internal static class PolledLoad
{
    /// <summary>Runs until no connection has more to send, and returns the seconds that it took.</summary>
    /// <param name="sendNext">Sends the next requests on the socket with an index, or returns false if there are none.</param>
    /// <param name="receive">Reads from a readable socket, and returns whether all its requests are answered.</param>
    public static double Run(IReadOnlyList<Socket> sockets, Func<int, bool> sendNext, Func<int, bool> receive)
    {
        using var epoll = new Epoll(sockets.Count);
        for (var i = 0; i < sockets.Count; i++) epoll.Add(sockets[i], i);
        var timeout = (int)Waiting.HangGuard.TotalMilliseconds;
        var clock = Stopwatch.StartNew();
        var busy = Enumerable.Range(0, sockets.Count).Count(sendNext);
        while (busy > 0)
        {
            var ready = epoll.Wait(timeout);
            if (ready == 0) throw new TimeoutException($"The servers sent no reply for {Waiting.HangGuard.TotalSeconds} s.");
            for (var i = 0; i < ready; i++)
            {
                var index = epoll.TagAt(i);
                if (receive(index) && !sendNext(index)) busy--;
            }
        }
        return clock.Elapsed.TotalSeconds;
    }
}
