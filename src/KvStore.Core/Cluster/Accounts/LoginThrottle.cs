namespace KvStore.Core.Accounts;

/// <summary>
/// Limits how fast one address can guess the password of one account. Delaying only the failures would not do that, because a
/// guesser need not wait for them. So after some failures every attempt, right or wrong, has to wait for its turn. A client that
/// repeats an outdated password counts once, and so does not slow down its neighbors.
/// <para>Owner: the authenticator, under its lock. Invariant: at most <see cref="MaxEntries"/> pairs are tracked.</para>
/// </summary>
internal sealed class LoginThrottle
{
    /// <summary>The number of different wrong passwords after which attempts are spaced.</summary>
    public const int FreeFailures = 10;

    public const int MaxEntries = 10_000;

    public static readonly TimeSpan Spacing = TimeSpan.FromSeconds(1);

    /// <summary>An attempt whose turn is further away is refused without being checked.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <summary>The time without a new wrong password after which the failures are forgotten.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    private readonly Dictionary<(string Address, string Account), Entry> _entries = [];

    /// <summary>Returns how long an attempt must wait before it is checked, or null to refuse it.</summary>
    public TimeSpan? TakeTurn(string address, string account, TimeSpan now)
    {
        if (Find((address, account), now) is not { Guesses.Count: >= FreeFailures } entry) return TimeSpan.Zero;
        var turn = entry.NextTurn > now ? entry.NextTurn : now;
        if (turn - now > MaxWait) return null;
        entry.NextTurn = turn + Spacing;
        return turn - now;
    }

    /// <param name="address">The client's address, without its port.</param>
    /// <param name="account">The account.</param>
    /// <param name="guess">A short digest of the wrong password.</param>
    /// <param name="now">The monotonic time.</param>
    public void OnFailure(string address, string account, int guess, TimeSpan now)
    {
        if (Find((address, account), now) is not { } entry)
        {
            if (_entries.Count >= MaxEntries)
                foreach (var old in _entries.OrderBy(pair => pair.Value.LastGuessAt).Take(MaxEntries / 10).ToList())
                    _entries.Remove(old.Key);
            _entries[(address, account)] = entry = new Entry();
        }
        if (entry.Guesses.Contains(guess)) return;
        if (entry.Guesses.Count < FreeFailures) entry.Guesses.Add(guess);
        entry.LastGuessAt = now;
    }

    private Entry? Find((string, string) key, TimeSpan now)
    {
        if (!_entries.TryGetValue(key, out var entry) || now - entry.LastGuessAt < Memory) return entry;
        _entries.Remove(key);
        return null;
    }

    private sealed class Entry
    {
        public List<int> Guesses { get; } = [];

        public TimeSpan LastGuessAt { get; set; }

        public TimeSpan NextTurn { get; set; }
    }
}
