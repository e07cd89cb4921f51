using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Images;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Node.Images;
using KvStore.Storage;
using KvStore.Storage.Images;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Exports, fetches and installs the images of one log's rows. Owned by a <see cref="LogDriver"/>, for one session.
/// </summary>
internal sealed class LogImages(LogShard shard, LogDisk disk, LogCounter counter)
{
    private RangeImport? _fetched;

    /// <param name="export">The request.</param>
    /// <param name="log">The log, or null if it is not open.</param>
    /// <param name="view">The current view.</param>
    public void OnExport(ExportImage export, PartitionLog? log, in LogView view)
    {
        var mayExport = log is not null && export.Epoch <= view.Ring.Epoch && log.MayExportTo(export.Receiver, view);
        if (mayExport) disk.Run(new Export(disk, shard.Context.Disk.Store, export.Request));
        else export.Request.Decline(ImageFailure.NotReady);
    }

    public void Perform(LogEffect effect, in LogView view)
    {
        switch (effect)
        {
            case LogEffect.FetchImage fetch:
                shard.ImageFetches.Start(disk.Partition, fetch.Source, view.Epoch);
                break;
            case LogEffect.InstallImage:
                disk.Run(new Install(disk, _fetched!, new RowTally(shard.Context.Options.Extension)));
                break;
            case LogEffect.DropImage:
                Drop();
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Passes the result of a fetch to the log.</summary>
    /// <param name="fetch">The actor that has fetched it.</param>
    /// <param name="image">The image, or null if the fetch has failed.</param>
    /// <param name="log">The log.</param>
    /// <param name="view">The current view.</param>
    public void OnFetched(IActorRef fetch, RangeImport? image, PartitionLog log, in LogView view)
    {
        // The log has dropped this fetch in the present pass, or the actor has restarted and fetched again.
        if (shard.ImageFetches.PartitionOf(fetch) is null || _fetched is not null) return;
        _fetched = image;
        log.OnImageFetched(image is null ? null : LogImage.Decode(image.Attachment), view);
    }

    /// <summary>Passes the result of an installation to the log.</summary>
    public void OnInstalled(Install job, RowsUnavailableException? failure, PartitionLog log, in LogView view)
    {
        var tally = job.TakeBack();
        if (failure is null)
        {
            counter.Reset(tally);
            shard.Logger.Info("The rows of {Partition} have arrived as an image", disk.Partition);
        }
        else
        {
            shard.Logger.Warning(
                "An image of {Partition} cannot be installed, so its rows are copied again: {Reason}", disk.Partition,
                (failure.InnerException ?? failure).Message);
        }
        log.OnImageInstalled(isDone: failure is null, view);
        if (tally.Failure is { } unread) log.OnUnreadable(evaluation: null, unread.Problem, view);
    }

    /// <summary>An installation that has begun continues. The storage actor keeps the next session waiting for it.</summary>
    public void Drop()
    {
        _fetched = null;
        shard.ImageFetches.Stop(disk.Partition);
    }

    /// <summary>Replaces the rows, and reads their totals.</summary>
    public sealed class Install(LogDisk disk, RangeImport image, RowTally tally) : LogJob.Borrowing<RowTally>(disk, tally)
    {
        /// <summary>If the log were erased or copied in a later session meanwhile, the image would replace those rows.</summary>
        public override bool HoldsWrites => true;

        public override bool ReplacesFiles => true;

        protected override void Read(ILogReader log, RowTally taken)
        {
            image.Commit();
            taken.Load(log);
        }
    }

    private sealed class Export(LogDisk disk, LsmStore store, ImageRequest request) : LogJob(disk)
    {
        /// <summary>A store between the read of the state and the capture would give the rows another slot.</summary>
        public override bool HoldsWrites => true;

        /// <summary>The log's writes must not wait behind a scan.</summary>
        public override bool Scans => false;

        protected override (bool, long) Read(ILogReader log)
        {
            try
            {
                if (LogImage.Of(log) is { } image) request.Capture(store, image.Encode());
                return (true, 0);
            }
            finally
            {
                // This has no effect after a capture.
                request.Decline(ImageFailure.NotReady);
            }
        }
    }
}
