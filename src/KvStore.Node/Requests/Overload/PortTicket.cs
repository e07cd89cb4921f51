using KvStore.Core;
using KvStore.Core.Overload;
using KvStore.Node.Memory;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// What a request of any port holds at the <see cref="AdmissionGate"/>: its place among the requests in flight, its bytes if it
/// is large, and the memory of a large reply. A small request holds only the first, which its sender counts for a whole batch,
/// so it needs no such object. Used by one caller at a time.
/// <para>Invariant: it holds no bytes while it waits. Those in flight end by their timeouts, so the waits cannot deadlock.</para>
/// </summary>
/// <param name="gate">Null admits everything.</param>
/// <param name="queue">Resumes the request after a wait.</param>
internal sealed class PortTicket(AdmissionGate? gate, IWorkQueue queue) : IDisposable
{
    /// <summary>From this size on, a request counts by its bytes too.</summary>
    public const int LargeBytes = 64 << 10;

    private TimeSpan? _sentAt;
    private AdmittedBytes? _bytes;
    private IReplyMemory? _replies;

    public bool HasBytes => _bytes is not null;

    /// <summary>The size of the reply for which memory is reserved.</summary>
    public long ReplyBytes { get; private set; }

    /// <summary>How often the request has returned to its port for lack of memory, since it last made progress.</summary>
    public int Refusals { get; set; }

    /// <summary>Returns the size of the value or command that a request carries.</summary>
    public static int BytesOf(ClientProtocol.IClientRequest request) => request switch
    {
        ClientProtocol.Put put => put.Value?.Length ?? 0,
        ClientProtocol.RunCommand command => command.Invocation.Length,
        ClientProtocol.StrongKeyRequest strong => strong.Command.NewData?.Length ?? 0,
        _ => 0,
    };

    /// <summary>Waits until the cluster has room for an attempt of this size. Returns false if that takes too long.</summary>
    /// <param name="bytes">The size of the attempt.</param>
    /// <param name="within">The longest wait; null for no limit.</param>
    public async ValueTask<bool> TakeBytes(long bytes, TimeSpan? within = null)
    {
        Invariant.Check(_bytes is null, "a ticket holds no bytes while it waits");
        if (bytes < LargeBytes || gate is null) return true;
        _bytes = await gate.WaitForBytes(bytes, (gate.Now + within) ?? TimeSpan.MaxValue, queue);
        return _bytes is not null;
    }

    /// <summary>Counts an attempt as load, if no sender does that.</summary>
    public void OnSent()
    {
        gate?.OnQueued();
        _sentAt = gate?.OnSent(1);
    }

    /// <summary>Returns the attempt's place and bytes to the gate.</summary>
    /// <param name="isServed">Whether it has succeeded, so that its duration shows the cluster's speed.</param>
    public void EndAttempt(bool isServed)
    {
        if (_sentAt is { } sentAt) gate!.OnEnded([sentAt]);
        _sentAt = null;
        if (_bytes is not null) gate!.ReleaseBytes(_bytes, isServed);
        _bytes = null;
    }

    /// <summary>Waits for the memory of a reply that has not fitted. Returns false if the request must end instead.</summary>
    public async Task<bool> ReserveReply(IReplyMemory replies, long bytes, TimeProvider time)
    {
        Invariant.Check(_bytes is null, "a ticket holds no bytes while it waits");
        SettleReply(isUsed: false);
        Refusals++;
        var isReserved = await replies.Reserve(bytes, Refusals, time);
        if (!isReserved) return false;
        _replies = replies;
        ReplyBytes = bytes;
        return true;
    }

    /// <inheritdoc cref="IReplyMemory.Settle"/>
    public void SettleReply(bool isUsed)
    {
        _replies?.Settle(ReplyBytes, isUsed);
        _replies = null;
        ReplyBytes = 0;
    }

    public void Dispose()
    {
        EndAttempt(isServed: false);
        SettleReply(isUsed: false);
    }
}
