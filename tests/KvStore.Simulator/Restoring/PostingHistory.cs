using System.Collections.Concurrent;
using KvStore.Core.Calls;

namespace KvStore.Simulator.Restoring;

/// <summary>
/// Records the writes of simulated or real clients, and checks that a restore is one moment of them. Recording is thread-safe.
/// </summary>
internal sealed class PostingHistory(Func<DateTimeOffset> clock)
{
    private readonly ConcurrentQueue<Posting> _postings = [];
    private int _ids;

    public IEnumerable<Posting> All => _postings;

    public IEnumerable<Posting> Acknowledged => _postings.Where(posting => posting.Result == RequestResult.Done);

    /// <summary>The flushes. Their books must get no write meanwhile.</summary>
    public List<(string Book, DateTimeOffset Began, DateTimeOffset Ended)> Flushes { get; } = [];

    /// <param name="draw">Returns a random number below its argument.</param>
    public static (string, int)[] Transfer(int accounts, Func<int, int> draw)
    {
        var from = draw(accounts);
        var amount = 1 + draw(999);
        return [($"a{from}", -amount), ($"a{(from + 1 + draw(accounts - 1)) % accounts}", amount)];
    }

    public async Task<RequestResult> Post(string book, (string, int)[] legs, Func<Posting, Task<RequestResult>> send)
    {
        var posting = new Posting(book, $"t{Interlocked.Increment(ref _ids)}", legs, clock());
        _postings.Enqueue(posting);
        posting.End(await send(posting), clock());
        return posting.Result;
    }

    /// <summary>Returns the time of the first acknowledgment whose write a restore lacks, or null.</summary>
    public DateTimeOffset? FirstMissingIn(RestoredBooks books) => Acknowledged
        .Where(posting => !books.Fields.ContainsKey((posting.Book, posting.Legs[0].Account, posting.Id)))
        .Min(posting => (DateTimeOffset?)posting.Ended);

    /// <summary>Returns the violations of a restore of some moment between two times.</summary>
    public IEnumerable<string> Check(RestoredBooks books, DateTimeOffset earliest, DateTimeOffset latest)
    {
        var entries = books.Fields.Keys.Count(key => key.Field != RestoredBooks.Balance);
        foreach (var posting in _postings)
        {
            var found = Array.ConvertAll(
                posting.Legs, leg => books.Fields.GetValueOrDefault((posting.Book, leg.Account, posting.Id)));
            var legs = found.Count(amount => amount != 0);
            entries -= legs;
            var flushes = Flushes.FindAll(flush => flush.Book == posting.Book && flush.Began > posting.Sent);
            var isRequired = posting.Result == RequestResult.Done && posting.Ended < earliest
                && flushes.TrueForAll(flush => flush.Began > latest);
            var problem = legs == 0 ? (isRequired ? "lost" : null)
                : legs < found.Length ? "torn"
                : !found.SequenceEqual(posting.Legs.Select(leg => (long)leg.Amount)) ? "doubled"
                : posting.Result == RequestResult.NotDone && posting.Ended < earliest ? "refused"
                : posting.Sent > latest ? "too new"
                : flushes.Exists(flush => flush.Ended < earliest) ? "flushed"
                : null;
            if (problem is not null) yield return $"{problem}: {posting}, is restored as {string.Join(" and ", found)}";
        }
        if (entries != 0) yield return $"invented: {entries} entries";
        foreach (var contradiction in books.Contradictions()) yield return contradiction;
    }
}
