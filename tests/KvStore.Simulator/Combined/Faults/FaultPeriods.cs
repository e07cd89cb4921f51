using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined.Faults;

/// <summary>Records when each fault was active, and when each feature had requests in flight.</summary>
internal sealed class FaultPeriods(World world)
{
    private readonly List<(FaultKind Kind, string What, Period Period)> _faults = [];
    private readonly List<(string Feature, Period Period)> _requests = [];

    public int Requests => _requests.Count;

    /// <summary>Begins a fault, which is active until the result is disposed.</summary>
    public IDisposable BeginFault(FaultKind kind, string what)
    {
        _faults.Add((kind, what, new Period(world)));
        return _faults[^1].Period;
    }

    public bool IsActive(FaultKind kind) => _faults.Exists(fault => fault.Kind == kind && fault.Period.IsOpen);

    /// <summary>Begins a request, which is in flight until the result is disposed.</summary>
    public IDisposable BeginRequest(string feature)
    {
        _requests.Add((feature, new Period(world)));
        return _requests[^1].Period;
    }

    /// <param name="clusterFeatures">The features that every request uses besides its own.</param>
    public IEnumerable<Meeting> Meetings(IEnumerable<string> clusterFeatures) => (
        from fault in _faults
        from request in _requests
        where request.Period.Overlaps(fault.Period)
        from feature in clusterFeatures.Append(request.Feature)
        select new Meeting(feature, fault.Kind)).Distinct();

    public override string ToString() =>
        string.Join('\n', _faults.Select(fault => $"    {fault.Period} {fault.Kind}: {fault.What}"));

    private sealed class Period(World world) : IDisposable
    {
        private readonly TimeSpan _began = world.Now;
        private TimeSpan? _ended;

        public bool IsOpen => _ended is null;

        private TimeSpan End => _ended ?? TimeSpan.MaxValue;

        public bool Overlaps(Period other) => _began < other.End && other._began < End;

        public void Dispose() => _ended ??= world.Now;

        public override string ToString() => $"{_began.TotalSeconds,7:0.000} to {_ended?.TotalSeconds,7:0.000}";
    }
}
