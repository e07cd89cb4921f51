namespace KvStore.Benchmarks.Requests;

/// <summary>Connections to the endpoints of a system in turn, which are closed together.</summary>
internal sealed class Connections(Subject subject, int count) : IDisposable
{
    public RespConnection[] All { get; } =
        [.. Enumerable.Range(0, count).Select(client => new RespConnection(subject.EndpointOf(client)))];

    public void Dispose()
    {
        foreach (var connection in All) connection.Dispose();
    }
}
