using System.Security.Cryptography;

namespace KvStore.Transport.Tls;

/// <summary>
/// Loads a set of small files again when their content changes. It polls, because notifications miss a swapped symbolic link,
/// which is how Kubernetes updates a secret. Thread-safe.
/// <para>Invariant: a set that does not load changes nothing. It is reported only if it stays the same for one more check,
/// because a certificate and its key are not replaced atomically.</para>
/// </summary>
internal sealed class WatchedFiles : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<string> _paths;
    private readonly Func<string?> _load;
    private readonly Action<string> _onProblem;
    private readonly Timer _timer;
    private readonly Lock _gate = new();
    private string? _loaded, _failed, _reported;

    /// <param name="paths">The files.</param>
    /// <param name="load">Loads the files and applies what differs. Returns null, or what is wrong with them. The first check
    /// calls it too, since the files may have changed after their owner first read them.</param>
    /// <param name="onProblem">Reports what is wrong.</param>
    public WatchedFiles(IReadOnlyList<string> paths, Func<string?> load, Action<string> onProblem)
    {
        _paths = paths;
        _load = load;
        _onProblem = onProblem;
        _timer = new Timer(_ => Check(), null, Interval, Interval);
    }

    /// <summary>Returns a text that changes with the content of the files.</summary>
    public static string DigestOf(IEnumerable<string> paths) => string.Join(' ', paths.Select(DigestOf));

    public void Check()
    {
        lock (_gate)
        {
            var content = DigestOf(_paths);
            if (content == _loaded) return;
            if (_load() is not { } problem)
            {
                _loaded = content;
                _failed = null;
                _reported = null;
            }
            else if (content != _failed) _failed = content;
            else if (content != _reported)
            {
                _reported = content;
                _onProblem(problem);
            }
        }
    }

    public void Dispose() => _timer.Dispose();

    private static string DigestOf(string path)
    {
        try
        {
            return Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return "unreadable";
        }
    }
}
