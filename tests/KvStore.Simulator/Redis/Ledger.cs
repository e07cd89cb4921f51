using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis;

/// <summary>Records the outcomes of writes that each add a unique element, and compares them with the elements found.</summary>
internal sealed class Ledger(string name)
{
    private readonly Dictionary<string, (RequestResult Result, object Writer, int Order)> _writes = [];

    public int Count => _writes.Count;

    /// <summary>Each writer records its writes in the order in which it has sent them.</summary>
    public void Add(string element, RequestResult result, object writer) => _writes.Add(element, (result, writer, Count));

    /// <summary>Acknowledged elements must occur once, refused ones never, and the others at most once.</summary>
    /// <param name="found">The elements.</param>
    /// <param name="mayLose">The number of removals whose replies were lost.</param>
    public IEnumerable<string> Check(IReadOnlyList<string> found, int mayLose = 0)
    {
        foreach (var (element, times) in found.CountBy(element => element))
        {
            if (!_writes.TryGetValue(element, out var write)) yield return $"invented: {name} has {element}";
            else if (write.Result == RequestResult.NotDone) yield return $"refused but applied: {name} has {element}";
            else if (times > 1) yield return $"doubled: {name} has {element} ({write.Result}) {times} times";
        }
        var lost = _writes.Keys.Where(IsAcknowledged).Except(found).ToList();
        if (lost.Count > mayLose) yield return $"lost: {name} lacks {string.Join(' ', lost)}; at most {mayLose} may be missing";
    }

    /// <summary>The acknowledged elements of each writer must be in its order.</summary>
    public IEnumerable<string> CheckOrder(IEnumerable<string> found) =>
        from ofWriter in found.Where(IsAcknowledged).GroupBy(element => _writes[element].Writer)
        from pair in ofWriter.Zip(ofWriter.Skip(1))
        where _writes[pair.First].Order > _writes[pair.Second].Order
        select $"reordered: {name} has {pair.First} before {pair.Second}";

    private bool IsAcknowledged(string element) =>
        _writes.TryGetValue(element, out var write) && write.Result == RequestResult.Done;
}
