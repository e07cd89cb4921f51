using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using KvStore.Core;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Node.Actors;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Images;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>
/// Does the disk work of one export: it has the image captured, prepares it, and sends its ranges. A child of the
/// <see cref="ImagesActor"/>, which stops it. It blocks on the disk.
/// <para>Invariant: the export's tables are released when the actor has stopped.</para>
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of the request.")]
internal sealed class ImageExportActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ImageContext _context;
    private readonly ulong _id;
    private readonly NodeId _receiver;
    private readonly ImageMessage.Open _open;
    private readonly ImageRequest _request;
    private RangeExport? _export;
    private byte[] _buffer = [];

    public ImageExportActor(ImageContext context, ExportEffect.Prepare prepare)
    {
        _context = context;
        _id = prepare.Export;
        _receiver = prepare.Receiver;
        _open = prepare.Request;
        _request = new ImageRequest(ImageContext.RangeOf(_open.Partition, _open.Kind), Self);
        Receive<SendRange>(range => UseDisk(() => Send(range)));
        Receive<ImageRequest.Captured>(captured => UseDisk(() => Prepare(captured)));
        Receive<ImageRequest.Declined>(declined => Context.Parent.Tell(new Failed(_id, declined.Failure)));
        Receive<CaptureOverdue>(_ => _request.Decline(ImageFailure.NotReady));
        Receive<VerifyAndStop>(_ => OnVerify());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ImageContext context, ExportEffect.Prepare prepare) =>
        LocalProps.Of(() => new ImageExportActor(context, prepare)).WithDispatcher(StorageSettings.ImageDispatcher);

    protected override void PreStart()
    {
        _context.Transfers.Begin(_id, new ImageTransfer(ImageDirection.Out, _receiver, _open.Partition, _open.Kind));
        _context.OwnerOf(_open.Partition, _open.Kind).Tell(new ExportImage(_open.Partition, _open.Epoch, _receiver, _request));
        Timers.StartSingleTimer(nameof(CaptureOverdue), new CaptureOverdue(), _context.Options.CaptureWithin);
    }

    protected override void PostStop()
    {
        _context.Transfers.End(_id);
        _request.Dispose();
    }

    private void Prepare(ImageRequest.Captured captured)
    {
        captured.Export.Prepare(captured.Attachment);
        _export = captured.Export;
        _buffer = GC.AllocateUninitializedArray<byte>((int)Math.Min(_context.Options.ChunkBytes, _export.Length));
        _context.Transfers.Advance(_id, bytesDone: 0, _export.Length);
        Context.Parent.Tell(new Prepared(_id, _export.Length));
    }

    private void Send(SendRange range)
    {
        // A read has failed, and the parent is about to stop this actor.
        if (_export is null) return;
        var end = range.Offset + range.Length;
        for (var offset = range.Offset; offset < end;)
        {
            var length = _export.Read(offset, _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, end - offset)));
            Invariant.Check(length > 0, "a range lies within its image");
            _context.Send(_receiver, new ImageMessage.Chunk(_open.Fetch, _id, offset, _buffer.AsMemory(0, length)));
            offset += length;
        }
        _context.Transfers.Advance(_id, end, _export.Length);
    }

    /// <summary>The engine reports damage to the healer as it does for any read.</summary>
    private void OnVerify()
    {
        _log.Warning(
            "Node {Node} has found damage in an image of {Partition}. Its files are checked", _receiver, _open.Partition);
        UseDisk(() => _export?.Verify());
        Context.Stop(Self);
    }

    private void UseDisk(Action work)
    {
        try
        {
            work();
        }
        catch (StorageException failure) when (!KvSupervision.IsLostDisk(failure))
        {
            _export = null;
            _log.Warning(
                "No image of {Partition} can be sent to node {Node}, which gets the data in another way: {Reason}",
                _open.Partition, _receiver, failure.Message);
            Context.Parent.Tell(new Failed(_id, failure is CorruptionException ? ImageFailure.Damaged : ImageFailure.NotReady));
        }
    }

    public sealed record Prepared(ulong Export, long Length) : ILocalMessage;

    public sealed record Failed(ulong Export, ImageFailure Failure) : ILocalMessage;

    /// <summary>It may have waited for its turn beyond the end of the export.</summary>
    public sealed record SendRange(long Offset, int Length) : ILocalMessage, IDeadLetterSuppression;

    public sealed class VerifyAndStop : ILocalMessage
    {
        public static readonly VerifyAndStop Instance = new();
    }

    private sealed class CaptureOverdue : ILocalMessage;
}
