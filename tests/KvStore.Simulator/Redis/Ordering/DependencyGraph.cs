namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// Which calls must have taken effect before which others. An order that satisfies all dependencies exists unless they form a
/// cycle. Not thread-safe.
/// </summary>
internal sealed class DependencyGraph
{
    private readonly Dictionary<PipelinedCall, Vertex> _calls = [];
    private readonly List<Vertex> _vertices = [];

    public void Add(PipelinedCall earlier, PipelinedCall later, Dependency reason)
    {
        // A transaction may read and overwrite its own writes.
        if (earlier != later) Connect(VertexOf(earlier), VertexOf(later), reason);
    }

    /// <summary>
    /// Puts each finished call before all calls that were sent after its reply. The edges pass through a chain of the reply
    /// times, because direct ones would number the square of the calls.
    /// </summary>
    public void AddRealTime(IEnumerable<PipelinedCall> finished, IEnumerable<PipelinedCall> all)
    {
        var replies = new Queue<PipelinedCall>(finished.OrderBy(call => call.Replied));
        var latestReply = NewVertex(call: null);
        foreach (var call in all.OrderBy(call => call.Sent))
        {
            while (replies.TryPeek(out var earlier) && earlier.Replied < call.Sent)
            {
                var reply = NewVertex(call: null);
                Connect(latestReply, reply, Dependency.RealTime);
                Connect(VertexOf(replies.Dequeue()), reply, Dependency.RealTime);
                latestReply = reply;
            }
            Connect(latestReply, VertexOf(call), Dependency.RealTime);
        }
    }

    /// <summary>Returns the calls of a cycle, each with the reason why it precedes the next. Empty if there is none.</summary>
    public List<(PipelinedCall Call, Dependency Reason)> FindCycle()
    {
        var unordered = Unordered();
        if (unordered.Count == 0) return [];

        // Each of these vertices has a predecessor among them, so walking backwards must return to one.
        var visited = new HashSet<Vertex>();
        var vertex = _vertices.First(unordered.Contains);
        while (visited.Add(vertex)) vertex = vertex.Incoming.First(edge => unordered.Contains(edge.From)).From;
        return [.. from edge in ShortestCycle(vertex) where edge.From.Call is not null select (edge.From.Call, edge.Reason)];
    }

    /// <summary>Sorts the vertices topologically, and returns those that remain: the cycles and what follows them.</summary>
    private HashSet<Vertex> Unordered()
    {
        var predecessors = _vertices.ToDictionary(vertex => vertex, vertex => vertex.Incoming.Count);
        var ready = new Queue<Vertex>(_vertices.Where(vertex => vertex.Incoming.Count == 0));
        while (ready.TryDequeue(out var vertex))
        {
            predecessors.Remove(vertex);
            foreach (var edge in vertex.Outgoing)
            {
                predecessors[edge.To]--;
                if (predecessors[edge.To] == 0) ready.Enqueue(edge.To);
            }
        }
        return [.. predecessors.Keys];
    }

    /// <summary>Searches breadth first from a vertex that is on a cycle.</summary>
    private static List<Edge> ShortestCycle(Vertex start)
    {
        var reachedBy = new Dictionary<Vertex, Edge>();
        var frontier = new Queue<Vertex>([start]);
        while (!reachedBy.ContainsKey(start))
        {
            foreach (var edge in frontier.Dequeue().Outgoing)
            {
                if (reachedBy.TryAdd(edge.To, edge)) frontier.Enqueue(edge.To);
            }
        }

        List<Edge> cycle = [reachedBy[start]];
        while (cycle[^1].From != start) cycle.Add(reachedBy[cycle[^1].From]);
        cycle.Reverse();
        return cycle;
    }

    private static void Connect(Vertex earlier, Vertex later, Dependency reason)
    {
        var edge = new Edge(earlier, later, reason);
        earlier.Outgoing.Add(edge);
        later.Incoming.Add(edge);
    }

    private Vertex VertexOf(PipelinedCall call)
    {
        if (!_calls.ContainsKey(call)) _calls.Add(call, NewVertex(call));
        return _calls[call];
    }

    private Vertex NewVertex(PipelinedCall? call)
    {
        var vertex = new Vertex(call);
        _vertices.Add(vertex);
        return vertex;
    }

    private sealed record Edge(Vertex From, Vertex To, Dependency Reason);

    /// <param name="call">Null for a point in time.</param>
    private sealed class Vertex(PipelinedCall? call)
    {
        public PipelinedCall? Call => call;

        public List<Edge> Incoming { get; } = [];

        public List<Edge> Outgoing { get; } = [];
    }
}
