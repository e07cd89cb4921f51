using System.Net.Sockets;
using KvStore.Core.Overload;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Redis.Server;

/// <summary>
/// One connection's side of the <see cref="AdmissionGate"/>. Its reader reports the input; any thread may use the rest.
/// </summary>
/// <param name="gate">Null admits everything.</param>
/// <param name="queue">Resumes the connection.</param>
/// <param name="socket">The connection's socket, if it has one.</param>
internal sealed class ConnectionTurns(AdmissionGate? gate, IWorkQueue queue, Socket? socket = null)
{
    /// <summary>The most requests that start together. A command on more keys sends fewer at a time.</summary>
    public const int MaxCost = 256;

    /// <inheritdoc cref="TurnQueue{T}.MaxTurn"/>
    public const int MaxTurn = TurnQueue<ConnectionTurns>.MaxTurn;

    /// <summary>Up to these sizes, a pipeline or a command on several keys counts as a single request.</summary>
    private const int FewBytes = 256, FewKeys = 16;

    private static readonly RespReply.Error Busy =
        new("BUSY", "this node is overloaded; nothing was done, try again later or use another node");

    private bool _isShort;
    private volatile bool _wasReset;

    /// <summary>Whether the command that was read last counts as a single request, and not as part of a pipeline.</summary>
    public bool IsSingle { get; private set; }

    /// <summary>Whether other clients wait for a turn.</summary>
    public bool IsOverloaded => gate is { Waiting: > 0 };

    /// <summary>Ends a command that has waited for its turn in vain.</summary>
    public static void Refuse(PipelinedCommand command, in RespRequest request)
    {
        if (request.Blocking is { Interrupted.IsCompleted: true } blocking)
        {
            command.Finish(blocking.GiveUp(Busy));
            return;
        }

        AdmissionGate.CountRefusal();
        command.Finish(Busy);
    }

    public static ConnectionAbortedException Disconnected() => new("The client has disconnected while its commands waited.");

    /// <summary>Reports new input, and whether all earlier commands have been answered.</summary>
    public void OnRead(long bytes, bool isIdle)
    {
        IsSingle = isIdle;
        _isShort = bytes <= FewBytes;
    }

    public void OnCommand(bool hasMoreInput) => IsSingle &= _isShort || !hasMoreInput;

    /// <summary>Returns whether requests may start without a turn.</summary>
    public bool TryAdmit(int cost, bool isSingle)
    {
        if (gate is null || cost == 0) return true;
        return gate.IsOpen || (isSingle && cost <= FewKeys && gate.TryAdmitSingle());
    }

    /// <inheritdoc cref="AdmissionGate.Wait"/>
    public Task<int> Wait(int least, int most) => gate!.Wait(least, most, gate.LongWait, queue);

    /// <inheritdoc cref="AdmissionGate.OnDelayed"/>
    public TimeSpan OnDelayed(int cost) => gate?.OnDelayed(cost) ?? TimeSpan.Zero;

    /// <inheritdoc cref="AdmissionGate.OnResumed"/>
    public void OnResumed(int cost, TimeSpan delayedAt) => gate?.OnResumed(cost, delayedAt);

    public bool IsGone(in RespRequest request) => request.Cancelled.IsCancellationRequested || IsReset();

    /// <summary>Like <see cref="IsGone"/>, from what has been noticed so far, and so without a system call.</summary>
    public bool IsKnownGone(in RespRequest request) => request.Cancelled.IsCancellationRequested || _wasReset;

    public bool IsReset()
    {
        if (HasSocketError()) _wasReset = true;
        return _wasReset;
    }

    private bool HasSocketError()
    {
        try
        {
            return socket?.Poll(0, SelectMode.SelectError) == true;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return true;
        }
    }
}
