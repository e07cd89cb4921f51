using System.Net.Sockets;
using KvStore.Listeners.Keys;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Resp;

/// <summary>
/// Starts one connection's commands as the <see cref="AdmissionGate"/> allows. While the reader awaits a turn, further commands
/// stay in the socket. Owned by the reader; a command that has waited for earlier ones takes its own turn, on any thread.
/// <para>Invariant: a command does not start after it has waited for one request timeout, or after its connection was reset
/// while it waited. Its client may have given up, and written a newer value elsewhere.</para>
/// </summary>
/// <param name="gate">Null admits everything.</param>
/// <param name="queue">Resumes the connection.</param>
/// <param name="socket">The connection's socket, if it has one.</param>
internal sealed class ConnectionTurns(AdmissionGate? gate, IWorkQueue queue, Socket? socket = null)
{
    /// <summary>Up to these sizes, a pipeline or a command on several keys counts as a single request.</summary>
    private const int FewBytes = 256, FewKeys = 16;

    /// <summary>A command on more keys runs in windows, each of which takes a turn.</summary>
    private const int MaxCost = 256;

    private static readonly RespReply.Error Busy =
        new("BUSY", "this node is overloaded; nothing was done, try again later or use another node");

    private int _slots;
    private bool _isSingle, _isShort, _isRefused;

    /// <summary>Null if each command has a request of its own.</summary>
    public SequenceRunner? Sequences { get; init; }

    /// <summary>Reports new input, and whether all earlier commands have been answered.</summary>
    public void OnRead(long bytes, bool isIdle)
    {
        (_isSingle, _isShort, _isRefused) = (isIdle, bytes <= FewBytes, false);
        if (isIdle) _slots = 0;
    }

    public void OnCommand(bool hasMoreInput) => _isSingle &= _isShort || !hasMoreInput;

    /// <summary>Starts a command now or later. The result is true, and completes when the reader may continue.</summary>
    /// <param name="command">The command.</param>
    /// <param name="info">Its definition.</param>
    /// <param name="request">Its arguments.</param>
    /// <param name="keys">The number of its keys. A command without any needs no turn.</param>
    /// <param name="earlier">The end of the commands that it must follow, or null.</param>
    public ValueTask<bool> Start(PipelinedCommand command, RespCommandInfo info, in RespRequest request, int keys, Task? earlier)
    {
        var cost = gate is null ? 0 : Math.Min(keys, MaxCost);
        // The reader must go on reading behind a blocking command, to notice a disconnect.
        var isDetached = earlier is { IsCompleted: false } || request.Blocking is not null;
        if (_isRefused && cost > 0) _ = RefuseAfter(earlier, command);
        else if (isDetached) _ = StartAfter(earlier!, command, info, request, cost, _isSingle);
        else if (MayStart(cost, _isSingle) || TryUseTurn(cost)) command.Execute(info, request);
        else return StartInTurn(command, info, request, cost);
        return new(true);
    }

    /// <summary>Starts a command on one key after an earlier one, together with others that wait for that.</summary>
    /// <param name="command">The command.</param>
    /// <param name="info">Its definition.</param>
    /// <param name="request">Its arguments.</param>
    /// <param name="earlier">The end of the commands that it must follow.</param>
    /// <param name="others">The waiting commands, of which the last is the only one that it must follow; or null.</param>
    /// <returns>False if it must use <see cref="Start"/>.</returns>
    public bool TryStartWith(
        PipelinedCommand command, RespCommandInfo info, in RespRequest request, Task earlier, WaitingCommands? others)
    {
        if (_isRefused || Sequences is null) return false;
        if (others?.TryAdd(command, info, request) == true)
        {
            command.WaitsWith = others;
            return true;
        }
        command.WaitsWith = new WaitingCommands(Sequences, this, request.Session.Runtime.Time);
        command.WaitsWith.TryAdd(command, info, request);
        _ = command.WaitsWith.RunAfter(earlier, _isSingle);
        return true;
    }

    /// <summary>Waits until a command that has waited for others may start. Returns false if it has been ended instead.</summary>
    public async ValueTask<bool> AwaitTurn(PipelinedCommand command, RespRequest request, int cost, bool isSingle)
    {
        if (request.Cancelled.IsCancellationRequested)
        {
            command.OnFailure(new OperationCanceledException(request.Cancelled));
            return false;
        }
        if (gate is null || MayStart(cost, isSingle)) return true;
        var slots = await gate.Wait(cost, cost, gate.LongWait, queue);
        return !EndIfGone(command, request) && !EndIfRefused(command, request, slots);
    }

    private static void Refuse(PipelinedCommand command)
    {
        AdmissionGate.CountRefusal();
        command.Finish(Busy);
    }

    /// <summary>Later commands on its keys wait only for this one, so it must not finish before the earlier ones.</summary>
    private static async Task RefuseAfter(Task? earlier, PipelinedCommand command)
    {
        if (earlier is not null) await earlier;
        Refuse(command);
    }

    private bool MayStart(int cost, bool isSingle) =>
        cost == 0 || gate!.IsOpen || (isSingle && cost <= FewKeys && gate.TryAdmitSingle());

    private bool TryUseTurn(int cost)
    {
        if (_slots < cost || gate!.IsOverrun) return false;
        _slots -= cost;
        return true;
    }

    private async ValueTask<bool> StartInTurn(PipelinedCommand command, RespCommandInfo info, RespRequest request, int cost)
    {
        var slots = await gate!.Wait(cost, _isSingle ? cost : MaxCost, gate.LongWait, queue);
        // The commands that were read with this one have waited as long.
        (_slots, _isRefused) = (slots - cost, slots == 0);
        if (EndIfGone(command, request)) throw Reset();
        if (!EndIfRefused(command, request, slots)) command.Execute(info, request);
        return true;
    }

    private async Task StartAfter(
        Task earlier, PipelinedCommand command, RespCommandInfo info, RespRequest request, int cost, bool isSingle)
    {
        await earlier;
        if (await AwaitTurn(command, request, cost, isSingle)) command.Execute(info, request);
    }

    /// <summary>Ends a command that has waited for its turn if its connection is gone, and returns whether it has.</summary>
    private bool EndIfGone(PipelinedCommand command, in RespRequest request)
    {
        var isGone = request.Cancelled.IsCancellationRequested || IsReset();
        if (isGone) command.OnFailure(Reset());
        return isGone;
    }

    /// <summary>Ends a command that has waited for its turn in vain, and returns whether it has.</summary>
    private static bool EndIfRefused(PipelinedCommand command, in RespRequest request, int slots)
    {
        // It would take an element that no client receives.
        if (request.Blocking is { Interrupted.IsCompleted: true } blocking) command.Finish(blocking.GiveUp(Busy));
        else if (slots == 0) Refuse(command);
        else return false;
        return true;
    }

    private static ConnectionAbortedException Reset() => new("The client has disconnected while its commands waited.");

    public bool IsReset()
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
