using System.Collections.Concurrent;
using System.Security.Cryptography;
using KvStore.Core.Accounts;

namespace KvStore.Node.Accounts;

/// <summary>
/// Checks passwords against their slow hashes. After one success it keeps a fast, salted digest in memory, so a password costs
/// one slow hash for each start of the node. Thread-safe.
/// <para>Invariant: slow hashes run one at a time, outside the event loop, and at most <see cref="MaxWaiting"/> wait.</para>
/// </summary>
internal sealed class PasswordVerifier
{
    /// <summary>The limits for different checks that wait. Connections that present the same password share one check.</summary>
    public const int MaxWaiting = 64, MaxWaitingPerAddress = 16;

    private readonly Dictionary<(Account Account, string Digest), (string Address, Task<PasswordHash?> Result)> _waiting = [];
    private readonly ConcurrentDictionary<PasswordHash, byte[]> _known = new();
    private readonly TaskFactory _worker = SerialWorker.New();
    private readonly Lock _gate = new();

    /// <summary>Decides without a slow hash, if it can. <paramref name="match"/> is null for a wrong password.</summary>
    public bool TryMatch(Account account, ReadOnlySpan<byte> password, out PasswordHash? match)
    {
        var isDecided = true;
        foreach (var hash in account.Passwords)
        {
            match = hash;
            if (!_known.TryGetValue(hash, out var digest)) isDecided = false;
            else if (CryptographicOperations.FixedTimeEquals(DigestOf(hash, password), digest)) return true;
        }
        match = null;
        return isDecided;
    }

    /// <summary>Queues a check. Returns null if too many wait; the task's result is null for a wrong password.</summary>
    public Task<PasswordHash?>? Match(Account account, ReadOnlyMemory<byte> password, string address)
    {
        var key = (account, Convert.ToHexString(SHA256.HashData(password.Span)));
        lock (_gate)
        {
            if (_waiting.TryGetValue(key, out var same)) return same.Result;
            if (_waiting.Count >= MaxWaiting || _waiting.Values.Count(one => one.Address == address) >= MaxWaitingPerAddress)
                return null;
            var copy = password.ToArray();
            var check = _worker.StartNew(() =>
            {
                var match = Check(account, copy);
                lock (_gate) _waiting.Remove(key);
                return match;
            });
            _waiting[key] = (address, check);
            return check;
        }
    }

    /// <summary>Forgets the passwords that no account has any more.</summary>
    public void Retain(AccountCatalogue catalogue)
    {
        var current = catalogue.Accounts.SelectMany(account => account.Passwords).ToHashSet();
        foreach (var hash in _known.Keys.Where(hash => !current.Contains(hash))) _known.TryRemove(hash, out _);
    }

    private static byte[] DigestOf(PasswordHash hash, ReadOnlySpan<byte> password) =>
        HMACSHA256.HashData(hash.Salt.Span, password);

    private PasswordHash? Check(Account account, ReadOnlySpan<byte> password)
    {
        // An earlier check in the queue may have decided this one.
        if (TryMatch(account, password, out var match)) return match;
        foreach (var hash in account.Passwords)
        {
            if (_known.ContainsKey(hash) || !hash.Matches(password)) continue;
            _known[hash] = DigestOf(hash, password);
            return hash;
        }
        return null;
    }
}
