using System.Text;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Redis.Ordering;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>A history that a test writes by hand. Its calls overlap in time, unless <see cref="Later"/> separates them.</summary>
internal sealed class WrittenHistory
{
    private readonly List<PipelinedCall> _calls = [];
    private TimeSpan _now;

    public IReadOnlyList<PipelinedCall> Calls => _calls;

    /// <param name="connection">Sends the call behind its earlier ones.</param>
    /// <param name="commands">A command, or those of a transaction with semicolons between them.</param>
    /// <param name="reply">In RESP, with a space for each line break.</param>
    public WrittenHistory Add(int connection, string commands, string reply)
    {
        ReadOnlySpan<byte> encoded = Encoding.ASCII.GetBytes($"{reply} ".Replace(" ", "\r\n", StringComparison.Ordinal));
        var position = _calls.Count(call => call.Connection == connection);
        _calls.Add(new PipelinedCall(connection, position, commands.Split("; "))
        {
            Sent = _now,
            Replied = _now + TimeSpan.FromSeconds(1),
            Reply = RedisReply.Read(ref encoded) ?? throw new ArgumentException($"{reply} is incomplete."),
        });
        return this;
    }

    /// <summary>The following calls are sent after the replies to all earlier ones.</summary>
    public WrittenHistory Later()
    {
        _now += TimeSpan.FromSeconds(2);
        return this;
    }
}
