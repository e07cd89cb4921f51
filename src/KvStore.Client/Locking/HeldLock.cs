using System.Diagnostics.CodeAnalysis;
using System.Text;
using KvStore.Transport;

namespace KvStore.Client.Locking;

/// <summary>
/// A lock that is held. Thread-safe.
/// <para>Invariants: (1) its validity counts from when the last confirmed renewal was sent, which precedes every rival's sighting
/// of that version; (2) a lock that was lost is never held again.</para>
/// </summary>
[SuppressMessage("Design", "CA2213", Justification = "Lost stays usable after disposal, and the sources have no timers.")]
internal sealed class HeldLock : IKvLock
{
    private readonly KvClient _client;
    private readonly LockTerms _terms;
    private readonly StrongBucket _bucket;
    private readonly CancellationTokenSource _lost = new();

    /// <summary>Ends the waits. Unlike <see cref="Lost"/>, it has no callbacks of the application, which could block.</summary>
    private readonly CancellationTokenSource _ended = new();
    private readonly Lock _gate = new();
    private readonly Lazy<Task<bool>> _release;
    private Task _renewing = Task.CompletedTask;
    private TimeSpan _heldUntil;
    private ulong _version;

    private HeldLock(KvClient client, LockTerms terms, ulong version, TimeSpan sentAt)
    {
        _client = client;
        _terms = terms;
        _bucket = client.Strong(terms.Key.Bucket);
        FencingToken = version;
        _version = version;
        _heldUntil = sentAt + terms.HeldFor;
        _release = new(() => CallerContext.Without(Delete));
    }

    public string Name => Encoding.UTF8.GetString(_terms.Key.Key.Span);

    public ulong FencingToken { get; }

    public bool IsHeld => TimeLeft > TimeSpan.Zero;

    public CancellationToken Lost => _lost.Token;

    private TimeSpan TimeLeft
    {
        get
        {
            lock (_gate) return _heldUntil - _client.Now;
        }
    }

    public static HeldLock Start(KvClient client, LockTerms terms, ulong version, TimeSpan sentAt)
    {
        var held = new HeldLock(client, terms, version, sentAt);
        held._renewing = held.Renew();
        _ = held.WatchExpiry();
        return held;
    }

    /// <summary>Gives up the lock. Returns whether its key is known to name this owner no longer.</summary>
    public Task<bool> Release() => _release.Value;

    public ValueTask DisposeAsync() => new(Release());

    private async Task Renew()
    {
        try
        {
            for (var pause = _terms.RenewEvery; await Wait(pause) && IsHeld;)
            {
                var sentAt = _client.Now;
                var result = await _terms.Write(_client, _version);
                if (result.Status == StrongStatus.Mismatch && !_terms.IsOwn(result)) break;
                // A mismatch with the own value means that an earlier renewal without a reply has been applied.
                if (result.Status is StrongStatus.Done or StrongStatus.Mismatch) _version = result.Version;
                lock (_gate)
                {
                    if (result.IsDone && _heldUntil > _client.Now) _heldUntil = sentAt + _terms.HeldFor;
                }
                pause = result.IsDone ? _terms.RenewEvery : _terms.RenewEvery / 8;
            }
        }
        catch (Exception ended) when (ended is ObjectDisposedException or Akka.Actor.AskTimeoutException)
        {
            // The client has been disposed, or its actor system has terminated.
        }
        Lose();
    }

    /// <summary>Runs beside the renewals, because one of them may wait for a reply beyond the expiry.</summary>
    private async Task WatchExpiry()
    {
        while (TimeLeft is { Ticks: > 0 } left && await Wait(left))
        {
        }
        Lose();
    }

    private async Task<bool> Wait(TimeSpan time)
    {
        try
        {
            await _client.Delay(time, _ended.Token);
            return true;
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }

    private void Lose()
    {
        lock (_gate) _heldUntil = TimeSpan.Zero;
        // The callbacks are the application's code, and must not delay or fail the release.
        _ = _lost.CancelAsync();
        _ended.Cancel();
    }

    private async Task<bool> Delete()
    {
        Lose();
        await _renewing;
        try
        {
            for (var attempt = 0; attempt < 3; attempt++)
            {
                var result = await _bucket.DeleteAsync(_terms.Key.Key, _version);
                if (result.IsDone || (result.Status == StrongStatus.Mismatch && !_terms.IsOwn(result))) return true;
                if (result.Status == StrongStatus.Mismatch) _version = result.Version;
                else if (result.Status == StrongStatus.NotDone) break;
            }
        }
        catch (Exception ended) when (ended is ObjectDisposedException or Akka.Actor.AskTimeoutException)
        {
            // The lock expires by itself.
        }
        return false;
    }
}
