using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>A read of a partition's log outside its shard. Its result is a <see cref="LogJob.Done"/>.</summary>
/// <param name="disk">The session of the log that asks. Results of an earlier session are ignored.</param>
internal abstract class LogJob(LogDisk disk) : DiskJob(disk.Self, disk.Partition)
{
    public LogDisk Disk => disk;

    /// <summary>False if it runs at an <see cref="EvaluatorActor"/>, and fails if a row is not cached.</summary>
    public bool MayBlock { get; init; } = true;

    protected virtual bool FillsCache => false;

    protected sealed override (object, long) Run(LsmStore store)
    {
        try
        {
            var log = new StoredLog(store, disk.Keys, Snapshot) { FillsCache = FillsCache, MayBlock = MayBlock };
            var (isDone, bytes) = Read(log);
            return (isDone ? new Done(this, Failure: null) : this, bytes);
        }
        // The log waits for a result, so even an unexpected failure must produce one.
        catch (Exception failure) when (!KvSupervision.IsViolation(failure))
        {
            return (new Done(this, failure as RowsUnavailableException ?? new(RowsProblem.ReadFailed, failure)), 0);
        }
    }

    /// <summary>Runs a step, and keeps its result in the job.</summary>
    protected abstract (bool IsDone, long BackgroundBytes) Read(ILogReader log);

    public sealed record Done(LogJob Job, RowsUnavailableException? Failure) : ILocalMessage;

    /// <summary>A job that changes state of its log. It takes that state when it runs, and returns it with its result.</summary>
    public abstract class Borrowing<TState>(LogDisk disk, TState state) : LogJob(disk)
        where TState : class
    {
        private readonly Handover<TState> _handover = new(state);

        /// <summary>Gives the state back to the log, which calls this once, after <see cref="Done"/>.</summary>
        public TState TakeBack() => _handover.Take();

        protected sealed override (bool, long) Read(ILogReader log)
        {
            var taken = _handover.Take();
            try
            {
                Read(log, taken);
                return (true, 0);
            }
            finally
            {
                _handover.Return(taken);
            }
        }

        protected abstract void Read(ILogReader log, TState taken);
    }

    public sealed class Open(LogDisk disk, RowTally tally) : Borrowing<RowTally>(disk, tally)
    {
        public override bool Scans => false;

        public LogState? State { get; private set; }

        public LogBatch? OpenBatch { get; private set; }

        protected override void Read(ILogReader log, RowTally taken)
        {
            State = log.ReadState();
            OpenBatch = State is { Accepted.IsNone: false } ? log.ReadBatch(State.Applied.Slot + 1) : null;
            if (State is not null) taken.Load(log);
        }
    }

    public sealed class Evaluate(LogDisk disk, BatchEvaluation evaluation) : Borrowing<BatchEvaluation>(disk, evaluation)
    {
        public override bool Scans { get; } = evaluation.Scans || evaluation.MayRunLong;

        protected override bool FillsCache => true;

        protected override void Read(ILogReader log, BatchEvaluation taken) => taken.Run(log);
    }

    /// <summary>Its creator takes the snapshot, because the read need not wait for the stores in flight.</summary>
    public sealed class Detached(LogDisk disk, DetachedRead read) : Borrowing<DetachedRead>(disk, read)
    {
        public override bool Scans { get; } = read.Call.Function.Scans;

        protected override bool FillsCache => true;

        protected override void Read(ILogReader log, DetachedRead taken) => taken.Run(log);
    }

    public sealed class Serve(LogDisk disk, LogEffect.Serve request, LogOptions options) : LogJob(disk)
    {
        public override bool NeedsSnapshot => true;

        public NodeId To => request.To;

        public LogMessage.Fetched? Reply { get; private set; }

        protected override (bool, long) Read(ILogReader log)
        {
            Reply = LogSource.Serve(log, request, options);
            return (true, Reply.Page?.Rows.Sum(row => (long)row.Key.Length + row.Value.Length) ?? 0);
        }
    }

    public sealed class Checksum(LogDisk disk, ulong slot) : LogJob(disk)
    {
        private const int StepBytes = 256 << 10;

        public override bool NeedsSnapshot => true;

        public ulong Slot => slot;

        public RowChecksum Result { get; private set; } = RowChecksum.Start;

        protected override (bool, long) Read(ILogReader log)
        {
            Result = Result.Continue(log, StepBytes);
            return (Result.Next is null, Result.Next is null ? 0 : StepBytes);
        }
    }

    public sealed class Checkpoint(LogDisk disk, LogContext context) : LogJob(disk)
    {
        /// <summary>Makes it wait for the log's earlier stores.</summary>
        public override bool NeedsSnapshot => true;

        public string Path { get; private set; } = "";

        protected override (bool, long) Read(ILogReader log)
        {
            Path = context.Disk.Forks.Keep(context.Disk.Store, Partition, context.Requests.Ring.PartitionCount);
            return (true, 0);
        }
    }

    public sealed class Inspect(LogDisk disk, BucketRows bucket, Key key, IActorRef requester) : LogJob(disk)
    {
        public override bool Scans => false;

        public override bool NeedsSnapshot => true;

        public IActorRef Requester => requester;

        public LogProtocol.KeyInspected? Reply { get; private set; }

        protected override (bool, long) Read(ILogReader log)
        {
            var state = log.ReadState();
            var record = log.TryGet(bucket.Record(key), out var bytes) ? StrongRecord.Decode(bytes) : default(StrongRecord?);
            Reply = new LogProtocol.KeyInspected(
                state?.Applied.Slot ?? 0, state?.IsComplete ?? true,
                record is var (value, replies) ? StrongCopy.Of(value.WithString(log, bucket, key), replies.ChangedAt) : null);
            return (true, 0);
        }
    }
}
