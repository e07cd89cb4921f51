using System.Runtime.ExceptionServices;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Ordering;
using KvStore.Redis.Server.Pushes;
using KvStore.Redis.Server.Statistics;

namespace KvStore.Redis.Server;

/// <summary>
/// A command of a <see cref="RespPipeline"/> that is unfinished, or whose reply has not been written. One thread finishes it;
/// any thread may then read its result.
/// </summary>
internal sealed class PipelinedCommand(RespPipeline pipeline, string name, RespVersion version, long startedAt) : IKeyCaller
{
    private static readonly TaskCompletionSource Finished = new();

    private TaskCompletionSource? _end;

    /// <summary>The reply, or an <see cref="ExceptionDispatchInfo"/>.</summary>
    private object? _result;
    private volatile bool _hasBlocked;
    private bool _isPlaced;
    private volatile CommandReplies? _replies;

    /// <summary>The command's name, or "unknown".</summary>
    public string Name => name;

    public RespVersion Version { get; set; } = version;

    public long StartedAt => startedAt;

    /// <summary>The part of <see cref="RespLimits.MaxInFlight"/> that the command takes.</summary>
    public int Slots { get; set; }

    /// <summary>The bytes that the command holds in the node's memory.</summary>
    public long NodeBytes { get; set; }

    public long ArgumentBytes { get; init; }

    /// <summary>Null for an unknown command.</summary>
    public CommandStatistics? Statistics { get; init; }

    /// <summary>Whether it was refused before it ran.</summary>
    public bool IsRejected { get; init; }

    /// <summary>Whether CLIENT REPLY suppresses its reply.</summary>
    public bool IsSilent { get; set; }

    /// <summary>The command as it was sent, for the slow log. Null if it did not run, and once it has finished.</summary>
    public RespCommand? Sent { get; set; }

    /// <inheritdoc cref="RespRequest.Origin"/>
    public CommandOrigin? Origin { get; set; }

    /// <summary>
    /// Invalidates what the command writes in its own connection's cache; null if that has none. It is sent before the reply if
    /// the ordinary invalidation may be waiting behind later commands. The client would otherwise read its cached value again.
    /// </summary>
    public EncodedPush? OwnInvalidation { get; set; }

    /// <summary>The run that waits for its end; null for a command outside the runs, and once it has finished.</summary>
    public PipelineRun? Run { get; set; }

    /// <summary>Whether it must take effect even if its client leaves, because later commands do.</summary>
    public bool OutlivesClient { get; set; }

    /// <summary>Null unless commands of other connections may wait for it.</summary>
    public MemoryDeadline? MemoryDeadline { get; set; }

    /// <summary>The connection's next command, once it has arrived.</summary>
    public PipelinedCommand? Next
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The time until the command finished or blocked.</summary>
    public TimeSpan Duration { get; private set; }

    public ReplyMemory Memory => _replies ??= pipeline.NewReplies(this, blocking: null);

    public bool HasMemory => true;

    /// <summary>Null unless the command waits for the memory of its reply.</summary>
    public CommandReplies? Waiting => _replies is { IsWaiting: true } waiting ? waiting : null;

    public bool HasBlocked => _hasBlocked;

    public bool IsBlocked => _hasBlocked && !IsFinished;

    public bool IsFinished => Volatile.Read(ref _end) == Finished;

    public bool IsAwaited => Volatile.Read(ref _end) is not null;

    /// <summary>The reply of a finished command; null if it has failed, or after <see cref="TakeReply"/>.</summary>
    public RespReply? Result => _result as RespReply;

    /// <summary>Completes when the command has finished. The task is created only if another command waits for it.</summary>
    public Task End
    {
        get
        {
            var created = new TaskCompletionSource();
            var end = Interlocked.CompareExchange(ref _end, created, null) ?? created;
            return end == Finished ? Task.CompletedTask : end.Task;
        }
    }

    /// <summary>Runs the command, and returns when it has to wait.</summary>
    public void Execute(RespCommandInfo info, in RespRequest request)
    {
        try
        {
            if (info.TryStart?.Invoke(request, this) != true) _ = RunAsync(info, request);
        }
        catch (Exception failure)
        {
            OnFailure(failure);
        }
    }

    public void OnOutcome(Outcome<Reply> outcome, long timestamp)
    {
        RespReply reply;
        try
        {
            reply = Replies.Of(outcome);
        }
        catch (Exception failure)
        {
            OnFailure(failure);
            return;
        }
        Finish(reply, reply, timestamp);
    }

    /// <summary>The reply writer rethrows the exception, which ends the connection.</summary>
    public void OnFailure(Exception failure) => Finish(Captured(failure), RespReply.Null, pipeline.Time.GetTimestamp());

    /// <inheritdoc cref="CommandOrigin.TryPlace"/>
    public bool TryPlace()
    {
        // Without a later command, there is nothing to gain from giving up the right to run again.
        if (Next is null || Run is not { } run) return false;
        Place(run);
        return true;
    }

    public void Block()
    {
        Duration = pipeline.Time.GetElapsedTime(StartedAt);
        _hasBlocked = true;
    }

    public void Finish(RespReply reply) => Finish(reply, reply, pipeline.Time.GetTimestamp());

    /// <summary>Returns the reply and releases it, because its run may keep the command for longer.</summary>
    public RespReply TakeReply()
    {
        (_result as ExceptionDispatchInfo)?.Throw();
        var reply = (RespReply)_result!;
        _result = null;
        return reply;
    }

    public void DropReply() => _result = null;

    private void Finish(object result, RespReply charged, long timestamp)
    {
        if (!_hasBlocked) Duration = pipeline.Time.GetElapsedTime(startedAt, timestamp);
        try
        {
            pipeline.Charge(this, charged);
            _replies?.Close();
        }
        catch (Exception failure)
        {
            // An unfinished command would keep its connection waiting forever.
            result = Captured(failure);
        }
        CommandOutcomes.Count(pipeline.Outcomes, name, result, Duration);
        _result = result;
        var end = Interlocked.Exchange(ref _end, Finished);

        // The run ends first, so that the client's next command finds the connection idle.
        if (Run is { } run)
        {
            Run = null;
            run.OnFinished();
            Place(run);
        }

        pipeline.OnFinished();
        end?.SetResult();
    }

    private void Place(PipelineRun run)
    {
        var wasPlaced = Interlocked.Exchange(ref _isPlaced, true);
        if (!wasPlaced) run.OnPlaced();
    }

    /// <summary>The reply writer may never see the exception, if the client has left.</summary>
    private ExceptionDispatchInfo Captured(Exception failure)
    {
        pipeline.Failures?.StopIfFatal(failure);
        return ExceptionDispatchInfo.Capture(failure);
    }

    private async Task RunAsync(RespCommandInfo info, RespRequest request)
    {
        var memory = _replies = pipeline.NewReplies(this, request.Blocking);
        ReplyMemory.Current = memory;
        RespReply reply;
        try
        {
            reply = (await info.Execute(request with { Memory = memory, Origin = Origin })).Reply;
        }
        catch (Exception failure)
        {
            OnFailure(failure);
            return;
        }
        if (Origin is not { WantsLatches: true })
        {
            Finish(reply);
            return;
        }
        Origin.WantsLatches = false;
        Origin.MayWantLatches = false;
        memory.Close();
        Run!.RepeatWithLatches();
    }
}
