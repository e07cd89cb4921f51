namespace KvStore.Simulator.Redis.Ordering;

/// <summary>Sends pipelines on one connection, and notes each call's position and times. One caller at a time.</summary>
/// <param name="number">Distinguishes the connections of a history.</param>
/// <param name="port">The connection.</param>
/// <param name="now">A monotonic clock that all connections share.</param>
internal sealed class RecordedConnection(int number, IPipelinePort port, Func<TimeSpan> now)
{
    private int _position;

    public int Number => number;

    /// <summary>Sends all calls at once, and waits for their replies. A call with several commands is a transaction.</summary>
    public async Task<List<PipelinedCall>> Send(IReadOnlyList<string[]> calls)
    {
        var sent = now();
        port.Send(calls.SelectMany(LinesOf));
        var recorded = new List<PipelinedCall>();
        foreach (var commands in calls)
        {
            // MULTI and the queued commands are only acknowledged. If one of them fails, so does EXEC.
            for (var queued = 1; queued < LinesOf(commands).Length; queued++) await port.Receive();
            var reply = await port.Receive();
            recorded.Add(new PipelinedCall(number, _position++, commands) { Sent = sent, Replied = now(), Reply = reply });
        }
        return recorded;
    }

    private static string[] LinesOf(string[] commands) => commands.Length == 1 ? commands : ["MULTI", .. commands, "EXEC"];
}
