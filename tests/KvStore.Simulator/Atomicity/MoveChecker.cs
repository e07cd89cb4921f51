using KvStore.Core.Calls;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Checks that each element is in exactly one collection, and in the one to which the acknowledged moves have taken it. A move
/// with an unknown outcome explains at most one departure from its source, and one arrival at its target.
/// </summary>
internal sealed class MoveChecker
{
    private readonly Ledger _elements = new("the collections");
    private readonly Dictionary<(string Key, string Element), int> _expected = [];
    private readonly List<(string From, string To)> _unknown = [];

    public void OnAdded(string key, string element, RequestResult result)
    {
        _elements.Add(element, result, this);
        Expect(key, element, 1);
    }

    public void OnMoved(string from, string to, string element)
    {
        Expect(from, element, -1);
        Expect(to, element, 1);
    }

    public void OnUnknownMove(string from, string to) => _unknown.Add((from, to));

    public IReadOnlyList<string> Check(IReadOnlyDictionary<string, string[]> collections)
    {
        string[] found = [.. collections.Values.SelectMany(elements => elements)];
        var violations = _elements.Check(found).ToList();
        if (violations.Count > 0) return violations;
        foreach (var (key, elements) in collections)
        {
            var excess = found.ToDictionary(
                element => element,
                element => elements.Count(other => other == element) - _expected.GetValueOrDefault((key, element)));
            if (excess.Values.Sum(count => Math.Max(count, 0)) > _unknown.Count(move => move.To == key)
                || excess.Values.Sum(count => Math.Max(-count, 0)) > _unknown.Count(move => move.From == key))
                violations.Add($"misplaced: no move explains {string.Join(' ', excess.Where(one => one.Value != 0))} in {key}");
        }
        return violations;
    }

    private void Expect(string key, string element, int change) =>
        _expected[(key, element)] = _expected.GetValueOrDefault((key, element)) + change;
}
