using KvStore.Core.Calls;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Checks that transfers are atomic, applied once and strictly serializable. The final journals give the order of each account's
/// versions, so no search is needed: the dependencies between the transactions, including their order in time, must have no cycle
/// (Kingsbury and Alvaro, Elle, 2020).
/// </summary>
internal sealed class BankChecker(IReadOnlyList<BankCall> history, IReadOnlyDictionary<string, string[]> journals)
{
    private readonly Dictionary<string, BankCall> _calls = history.ToDictionary(call => call.Id);

    /// <summary>Each stage relies on the one before, so only the violations of the first that fails are returned.</summary>
    public IReadOnlyList<string> Check() =>
        new[] { CheckEntries(), CheckBalances(), CheckOrder() }.Select(stage => stage.ToList())
            .FirstOrDefault(found => found.Count > 0) ?? [];

    private long? AmountOf(string id, string account) =>
        _calls.GetValueOrDefault(id)?.Accesses.FirstOrDefault(access => access.Account == account)?.Amount;

    private IEnumerable<string> CheckEntries()
    {
        foreach (var (account, journal) in journals)
            foreach (var id in journal.Where(id => AmountOf(id, account) is null)) yield return $"invented: {account} has {id}";
        foreach (var call in history)
        {
            var times = call.Accesses.Where(access => access.Amount is not null)
                .Select(access => journals[access.Account].Count(id => id == call.Id)).ToList();
            var problem = times.Exists(count => count > 1) ? "doubled"
                : times.Contains(0) && times.Contains(1) ? "torn"
                : times.Contains(0) && call.Result == RequestResult.Done ? "lost"
                : times.Contains(1) && call.Result == RequestResult.NotDone ? "refused but applied"
                : null;
            if (problem is not null) yield return $"{problem}: {call} is in its journals {string.Join(" and ", times)} times";
        }
    }

    private IEnumerable<string> CheckBalances()
    {
        foreach (var (call, access) in history.SelectMany(call => call.Accesses, (call, access) => (call, access)))
        {
            if (access.Seen is not { } seen) continue;
            var account = access.Account;
            var journal = journals[access.Account];
            var sum = journal.Take(seen.Entries).Sum(id => AmountOf(id, account));
            if (access.Amount is null ? seen.Entries > journal.Length : seen.Entries != Array.IndexOf(journal, call.Id) + 1)
                yield return $"wrong version: {call}, but {account} has {string.Join(' ', journal)}";
            else if (seen.Balance != sum)
                yield return $"wrong balance: {call}, but {account} has {sum} from {string.Join(' ', journal[..seen.Entries])}";
        }
    }

    private IEnumerable<string> CheckOrder()
    {
        var successors = Dependencies().ToLookup(edge => edge.Before, edge => edge.After);
        var path = new List<string>();
        var visited = new HashSet<string>();
        if (history.Any(call => ReachesCycle(call.Id)))
            yield return $"not serializable: {string.Join(" < ", path.Skip(path.IndexOf(path[^1])).Select(id => _calls[id]))}";

        bool ReachesCycle(string id)
        {
            var isOnPath = path.Contains(id);
            path.Add(id);
            if (isOnPath || (visited.Add(id) && successors[id].Any(ReachesCycle))) return true;
            path.RemoveAt(path.Count - 1);
            return false;
        }
    }

    /// <summary>A transaction with an unknown outcome may take effect at any time after it was sent.</summary>
    private IEnumerable<(string Before, string After)> Dependencies()
    {
        foreach (var pair in journals.Values.SelectMany(journal => journal.Zip(journal.Skip(1)))) yield return pair;
        foreach (var call in history.Where(call => call.Result == RequestResult.Done))
        {
            foreach (var read in call.Accesses.Where(access => access.Amount is null))
            {
                var journal = journals[read.Account];
                var entries = read.Seen!.Value.Entries;
                if (entries > 0) yield return (journal[entries - 1], call.Id);
                if (entries < journal.Length) yield return (call.Id, journal[entries]);
            }
            foreach (var later in history.Where(other => other.Sent >= call.Ended)) yield return (call.Id, later.Id);
        }
    }
}
