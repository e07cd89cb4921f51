using System.Net;
using Akka.Actor;
using Akka.Actor.Setup;

namespace KvStore.Transport.Delays;

/// <summary>
/// Puts an actor system into one site of a cluster on this machine, and follows the file of its <see cref="NetworkConditions"/>.
/// Owned by whoever creates the system. Thread-safe.
/// <para>Invariants: (1) it affects only connections to loopback ports that the file lists in another site; (2) while the file
/// cannot be read, the last conditions apply.</para>
/// </summary>
internal sealed class SiteNetwork : Setup, IDisposable
{
    /// <summary>The environment variable that names the file. It has no equivalent setting or command.</summary>
    public const string Variable = "KV_SITE_NETWORK";

    /// <summary>The time after which running processes have normally applied a change of the file.</summary>
    public static readonly TimeSpan AppliesWithin = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SitePath> _paths = [];
    private readonly string _file, _site;
    private readonly Timer _timer;
    private NetworkConditions _conditions = NetworkConditions.Of([]);

    public SiteNetwork(string file, string site)
    {
        _file = file;
        _site = site;
        _timer = new Timer(_ => Reload(), null, TimeSpan.Zero, AppliesWithin / 2);
    }

    /// <summary>Returns null unless the process was started with <see cref="Variable"/>.</summary>
    public static SiteNetwork? FromEnvironment(string site) =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } file ? new SiteNetwork(file, site) : null;

    /// <summary>Returns null if connections to the peer are left alone.</summary>
    public SitePath? PathTo(Address peer)
    {
        if (!IPAddress.TryParse(peer.Host, out var host) || !IPAddress.IsLoopback(host)) return null;
        Reload(); // The peer may have been added a moment ago.
        lock (_gate) return _conditions.Ports.GetValueOrDefault(peer.Port ?? 0) is { } to ? _paths.GetValueOrDefault(to) : null;
    }

    public void Dispose() => _timer.Dispose();

    private void Reload()
    {
        lock (_gate)
        {
            _conditions = NetworkConditions.Read(_file) ?? _conditions;
            foreach (var other in _conditions.Sites.Where(other => other is not null && other != _site))
            {
                if (!_paths.TryGetValue(other, out var path)) _paths[other] = path = new SitePath(PreciseClock.Shared);
                path.Set(_conditions.RoundTripMs(_site, other), _conditions.JitterMs, _conditions.IsCut(_site, other));
            }
        }
    }
}
