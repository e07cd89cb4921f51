using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Transport.Tls;

/// <summary>
/// The open connections whose peers have presented certificates. It closes those that lose their trust. Thread-safe.
/// <para>Invariant: a connection that is added while the trust changes is checked against the new trust.</para>
/// </summary>
/// <param name="isTrusted">Returns whether a chain leads to a current authority for that kind of peer.</param>
/// <param name="onClosing">Reports a certificate whose connections are being closed, and why.</param>
internal sealed class TrustedConnections(
    Func<PresentedChain, PeerKind, bool> isTrusted, Action<X509Certificate2, string> onClosing)
{
    /// <summary>The mean pause between two reconnections. It is random, because peers may be renewed at the same time.</summary>
    private static readonly TimeSpan ReconnectionPause = TimeSpan.FromSeconds(1);

    /// <summary>With more connections than this, the pauses are shortened.</summary>
    private const double MaxFullPauses = 60;

    private readonly ConcurrentDictionary<Entry, byte> _open = new();
    private volatile Func<X509Certificate2, bool> _isRevoked = _ => false;
    private int _version;

    /// <summary>Changes with the trust. Read it before a handshake, and pass it to <see cref="Add"/>.</summary>
    public int Version => Volatile.Read(ref _version);

    public bool IsRevoked(PresentedChain peer) => peer.Any(_isRevoked);

    /// <summary>Registers a connection until the result is disposed.</summary>
    public IDisposable Add(PresentedChain peer, PeerKind kind, int version, Action close, Func<Task>? drain = null)
    {
        var entry = new Entry(this, peer, kind, version, close, drain);
        _open[entry] = 0;
        Interlocked.MemoryBarrier();
        if (version != Version && (IsRevoked(peer) || !isTrusted(peer, kind))) close();
        return entry;
    }

    /// <summary>Replaces the test for revocation, and closes the connections of revoked certificates.</summary>
    public Task OnRevocations(Func<X509Certificate2, bool> isRevoked)
    {
        _isRevoked = isRevoked;
        Interlocked.Increment(ref _version);
        return Task.Run(() =>
        {
            foreach (var peer in ByCertificate().Where(peer => IsRevoked(peer[0].Peer))) Close(peer, "it has been revoked");
        });
    }

    /// <summary>Closes the connections of certificates whose authority has been removed.</summary>
    public Task OnAuthorities()
    {
        Interlocked.Increment(ref _version);
        return Task.Run(() =>
        {
            foreach (var peer in ByCertificate().Where(peer => !isTrusted(peer[0].Peer, peer[0].Kind)))
                Close(peer, "its authority is no longer trusted");
        });
    }

    /// <summary>
    /// Drains the connections to nodes that have seen this system's previous certificate, so that they are opened again with the
    /// new one. They would otherwise all close at once when that certificate loses its trust, and leave this node without a
    /// quorum.
    /// </summary>
    public async Task OnRenewal(CancellationToken stopping)
    {
        var version = Interlocked.Increment(ref _version);
        var pause = ReconnectionPause / Math.Max(1, _open.Keys.Count(IsOutdated) / MaxFullPauses);
        List<Task> draining = [];
        while (true)
        {
            await Task.Delay(pause * (0.5 + Random.Shared.NextDouble()), stopping).ConfigureAwait(false);
            if (_open.Keys.FirstOrDefault(IsOutdated) is not { } next) break;
            draining.Add(next.Drain());
        }
        await Task.WhenAll(draining).ConfigureAwait(false);

        bool IsOutdated(Entry entry) => entry.Kind == PeerKind.Node && entry.Version < version && !entry.IsDraining;
    }

    private IEnumerable<Entry[]> ByCertificate() =>
        _open.Keys.GroupBy(entry => (entry.Peer.Leaf.Thumbprint, entry.Kind)).Select(group => group.ToArray());

    private void Close(Entry[] connections, string reason)
    {
        if (!connections.Any(_open.ContainsKey)) return;
        onClosing(connections[0].Peer.Leaf, reason);
        foreach (var connection in connections)
            if (_open.TryRemove(connection, out _)) connection.Close();
    }

    private sealed class Entry(
        TrustedConnections owner, PresentedChain peer, PeerKind kind, int version, Action close, Func<Task>? drain) : IDisposable
    {
        public PresentedChain Peer => peer;

        public PeerKind Kind => kind;

        public int Version => version;

        public Action Close => close;

        public bool IsDraining { get; private set; }

        public Task Drain()
        {
            IsDraining = true;
            return drain?.Invoke() ?? Task.CompletedTask;
        }

        public void Dispose() => owner._open.TryRemove(this, out _);
    }
}
